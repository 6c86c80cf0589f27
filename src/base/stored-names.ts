/**
 * The map spaces and control state keys that backups treat specially. Their owners and the backup
 * code may not import each other, so both take the names from here. All are stored formats.
 */

/**
 * Key space of the repository's files. The partition key is `<repository>/<directory>`, and the
 * sort key is the path.
 */
export const FILE_SPACE = 'artifacts'

/**
 * Sort key prefix for the content of a small file. Other keys with a colon do not belong to files.
 */
export const BODY_PREFIX = 'body:'

/** Key space of the repository's directory entries. */
export const DIRECTORY_SPACE = 'tree'

/** Key space of the search index, which is rebuilt after a restore. */
export const SEARCH_SPACE = 'search'

/** Key space of the artifact location index, which is rebuilt after a restore. */
export const LOCATION_SPACE = 'locations'

/**
 * Key space of build cache entries, which builds recreate. Their blob references are disposable.
 */
export const BUILD_CACHE_SPACE = 'build-cache'

/** Key space of the claims on groupIds. */
export const CLAIM_SPACE = 'claims'

/** Key space of the users, with their password hashes and personal tokens. */
export const USER_SPACE = 'users'

/** Key space of the records of `aether migrate`, which have hashes of upstream passwords. */
export const MIGRATION_SPACE = 'migrations'

/** Key space of the download counts. */
export const DOWNLOAD_SPACE = 'downloads'

/**
 * Key of the secret that signs one-hour links to files in jars. A restored server creates its own.
 */
export const TICKET_KEY = 'tickets/key'

/**
 * Key of the private key that signs bundles, in PEM format. Reading its public key creates it, and
 * a restore replaces it.
 */
export const BUNDLE_SIGNING_KEY = 'mirror/signing-key'

/**
 * Key prefix of the markers for gaps in download counts. Each process with unwritten or dropped
 * counts has one marker, which stores roughly when it last had any.
 */
export const COUNT_GAP_PREFIX = 'downloads/unwritten/'

/**
 * Control key that a restore sets for each service with a `data_method`, within the service's own
 * keys. Its value is the backup's id.
 */
export const SERVICE_RESTORE_KEY = 'nodes/restore'

/** Prefix of each token's key. */
export const TOKEN_PREFIX = 'tokens/'

/**
 * Prefix of each repository's key. The value is JSON with the settings as the user gave them, and
 * optionally `since`. `type` is omitted for proxies. Older Aether versions cannot change a value
 * that has any other field.
 */
export const REPOSITORY_PREFIX = 'repository/'

/** Prefix of each webhook's key. The value includes its secret. */
export const WEBHOOK_PREFIX = 'webhook/'

/** Key prefix of the accounts, orders and certificates from ACME authorities. */
export const ACME_PREFIX = 'acme/'
export const ACME_HOST_PREFIX = `${ACME_PREFIX}host/`
export const ORDERS_RESUMED = `${ACME_PREFIX}resumed`
