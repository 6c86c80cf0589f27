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
  /** The identity file in format 2. Each node writes its own. See `membership/level-guard.ts`. */
  'level-guard': 14,
  /** `routes` in a node's report. Ungated: older nodes ignore it, and route as before. */
  'instance-routes': 14,
  /** `isStopping` in a node's report. Ungated for the same reason. */
  'stopping-host': 14,
  /** The peer request `recent-files`, and the hold in a file's record. */
  'take-back': 14,
  /** The `Purpose` in a handshake, `CLOSE_CHANNEL`, and `tunnels` in the vitals. */
  tunnels: 14,
  /** The entry with a closed stage's modules. Ungated: older nodes never read it. */
  'stage-modules': 14,
  /** The control keys `platform/generation/`. Generation 0 is ungated: it changes no credential. */
  'blueprint-generations': 14,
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
export const LEVEL = Math.max(FLOOR_LEVEL, ...Object.values(FEATURES))

/** The first level whose nodes refuse data above their own level. */
export const GUARDED_LEVEL = 14

/** The format of the command `add` that resets the level announced by an earlier node with its id. */
export const FRESH_MEMBER_FORMAT = 2

/** The format of the command `encrypt`. */
export const ENCRYPTION_FORMAT = 6

/**
 * The level from which unencrypted connections are rejected. Below it they are accepted, so that a
 * member without TLS is recognized as too old.
 */
export const TLS_LEVEL = 7
