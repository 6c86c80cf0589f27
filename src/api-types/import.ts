/** The protocol with which `aether import` looks up files and uploads them with their history. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'

/**
 * A file's history as recorded by the source server. Times are milliseconds since the Unix epoch.
 */
export type FileHistory = {
  readonly deployedMs?: number | undefined
  readonly deployedBy?: string | undefined
  /** Time of the last download: 0 if the file was never downloaded, and absent if unknown. */
  readonly downloadedMs?: number | undefined
}

/**
 * The headers that carry a file's history in an administrator's PUT. Times use RFC 3339, the last
 * download may be `never`, and the user name is percent-encoded. The other two headers require
 * `aether-deployed`.
 */
export const HISTORY_HEADERS = {
  deployedMs: 'aether-deployed',
  deployedBy: 'aether-deployed-by',
  downloadedMs: 'aether-last-download',
} as const

/** Tells a server of the previous release that a PUT is an import, and claims no organisation. */
export const IMPORT_HEADER = 'aether-import'

export const DEPLOYED_BY_LENGTH_MAX = 200

/** Limit on files per lookup. It keeps requests below the JSON body limit, even with long paths. */
export const LOOKUP_FILES_MAX = 50

/** Additional facts about a path, such as local changes that an import must not undo. */
const PathDetails = z.object({
  /** Whether the path ends with a slash, and the repository has or had files below it. */
  isDirectory: z.optional(z.boolean()),
  /** Whether the stored file was deployed to this server rather than imported. */
  isDeployedHere: z.optional(z.boolean()),
  /**
   * Date of the newest imported file with this name or version that was removed from this server.
   */
  removedUpToMs: z.optional(z.number()),
})
export type PathDetails = z.output<typeof PathDetails>

export const lookUpFiles = adminSpec({
  name: 'look-up-files',
  description:
    'Look up stored files for a migration, without querying upstreams. Returns the SHA-1 of each file. Also saves its last download time, as ' +
    'reported by the source server',
  right: 'administer',
  input: z.strictObject({
    files: z
      .array(
        z.strictObject({
          repository: z.string(),
          path: z.string(),
          downloadedMs: z.optional(z.int().check(z.nonnegative())),
        }),
      )
      .check(z.maxLength(LOOKUP_FILES_MAX)),
  }),
  output: z.object({
    /**
     * The SHA-1 of each entry of `files`, in order. Null if the repository does not have the file.
     */
    sha1s: z.array(z.nullable(z.string())),
    /** The details of each entry of `files`, in order. */
    details: z.optional(z.array(PathDetails)),
    /** Always true. The command line of 0.12.0 requires it. */
    keepsHistory: z.optional(z.boolean()),
  }),
  // The alias uses PUT, because clients retry a PUT when a node cannot respond.
  aliases: [{ method: 'PUT', path: '/import/lookups' }],
})

/**
 * Batch limits. A batch is held in memory, and takes at most 16 MiB. Each file is small enough to
 * be stored inside its record.
 */
export const BATCH_FILES_MAX = 256
export const BATCH_FILE_BYTES_MAX = 64 * 1_024

/**
 * The first line of a batch. `headers` are the lowercase headers that the file's own PUT would
 * have.
 */
export const BatchHead = z.object({
  files: z
    .array(
      z.object({
        repository: z.string(),
        path: z.string(),
        sizeBytes: z.int().check(z.nonnegative(), z.lte(BATCH_FILE_BYTES_MAX)),
        headers: z.record(z.string(), z.string()),
      }),
    )
    .check(z.maxLength(BATCH_FILES_MAX)),
})
export type BatchedFile = z.output<typeof BatchHead>['files'][number]

export const importFiles = adminSpec({
  name: 'import-files',
  description:
    'Deploy small files to hosted repositories. The request body is one line of JSON that lists the files, followed by the file contents',
  right: 'administer',
  streams: 'request',
  input: z.strictObject({}),
  output: z.object({
    /**
     * The outcome of each file, in order. Send a `skipped` file with a separate PUT, which stores
     * it or returns the error.
     */
    outcomes: z.array(z.enum(['created', 'replaced', 'unchanged', 'skipped'])),
  }),
  aliases: [{ method: 'PUT', path: '/import/files' }],
})

/** Header that excludes an administrator's download from usage statistics. Its value is ignored. */
export const UNCOUNTED_HEADER = 'aether-uncounted'

/** Header that makes a release file immutable, if its upload has `X-Checksum-Sha256` too. */
export const COMPLETE_HEADER = 'aether-complete'

/** The address of the source server. */
const MigrationSource = z.string().check(z.minLength(1), z.maxLength(500))

/** Limit on entries per update, so that they fit into one map write. */
export const MIGRATION_ENTRIES_MAX = 50

export const getMigrationRecord = adminSpec({
  name: 'migration-record',
  description: 'List what `aether migrate` has already copied from another server',
  right: 'administer',
  readOnly: true,
  input: z.strictObject({ source: MigrationSource }),
  output: z.object({
    /** Whether all nodes know the repository setting `raw`. */
    entries: z.array(z.tuple([z.string(), z.string()])),
  }),
})

export const updateMigrationRecord = adminSpec({
  name: 'update-migration-record',
  description:
    'Record what `aether migrate` copied from another server. To remove an entry, set it to null',
  right: 'administer',
  input: z.strictObject({
    source: MigrationSource,
    entries: z
      .array(
        z.tuple([z.string().check(z.minLength(1), z.maxLength(1_000)), z.nullable(z.string())]),
      )
      .check(z.minLength(1), z.maxLength(MIGRATION_ENTRIES_MAX)),
  }),
  output: z.object({}),
})
