/**
 * Everything that nodes send but the previous release does not understand: log commands, control
 * keys, channels, message kinds and records. Each feature maps to the level of the first release
 * that supports it.
 *
 * Add a new feature here, with the level after the last release's. Send it only once
 * `ReplicatedControlStore.isKnownByAll` returns true, but accept it at any time. Parts marked
 * "ungated" are sent or written without that check, for the reason given.
 */
export const FEATURES = {
  /** Orders for the names in `hosts`, which older nodes would neither validate nor serve. */
  'repository-aliases': 13,
  /** Tokens with `oldSha256`, which older nodes would reject, together with their user. */
  'token-overlap': 13,
  /** Control keys below `acme/url/`. Ungated: older nodes never read them. */
  'acme-account-urls': 13,
  /** Control keys below `access/sign-in-link/`. Ungated: older nodes never read them. */
  'sign-in-links': 13,
  /** Backups of format 3, which would make an older node's backup schedule fail. */
  'encrypted-users': 13,
  /** `isRestored` in records. Ungated: an older node's cleanup just removes the version again. */
  'restored-versions': 13,
  /** `expiresEarly` in the trash, and the schedule `build-limit:`. Ungated: older nodes ignore both. */
  'hourly-build-limit': 13,
  /** `sealedMs` and `activeMs` in file records. Ungated: older nodes keep and ignore both. */
  'release-seals': 13,
  /** The control key `platform/hold`, despite which an older leader would start applications. */
  'restore-hold': 13,
  /** Claims on `<organisation>.*`, and `isBuilt` in records. Ungated: older nodes ignore both. */
  'organisation-claims': 13,
  /** The request `copy-data`, the `copy` of a data directory, and slices with `backup`. */
  'data-copies': 13,
  /** `failOn` in stage records. Ungated: older nodes keep it, and check what the request names. */
  'stage-gates': 13,
  /** `READ_LEASE_CHANNEL`. Older nodes neither grant leases nor confirm withdrawals. */
  'read-leases': 13,
  /** Repositories with `readOnly` or the newer cleanup rules, which older nodes would ignore. */
  'retention-settings': 13,
  /** The `plan` of a change to a blueprint, which an older node would ignore. */
  plans: 13,
} as const

export type Feature = keyof typeof FEATURES

/** The level of the first release, whose nodes announce nothing. */
export const FIRST_LEVEL = 1

/**
 * The level of `PREVIOUS_RELEASE`. A node serves nothing until its cluster has reached it, so
 * features up to this level need no gate.
 */
export const FLOOR_LEVEL = 13

/** The level of this release, which supports all features above. */
export const LEVEL = Math.max(FIRST_LEVEL, ...Object.values(FEATURES))

/** The format of the command `add` that resets the level announced by an earlier node with its id. */
export const FRESH_MEMBER_FORMAT = 2

/** The format of the command `encrypt`. */
export const ENCRYPTION_FORMAT = 6

/**
 * The level from which unencrypted connections are rejected. Below it they are accepted, so that a
 * member without TLS is recognized as too old.
 */
export const TLS_LEVEL = 7
