export type User = {
  readonly uid: number
  readonly gid: number
  /** Whether the user is reached through the namespace, and not with the privileges of root. */
  readonly isInNamespace?: boolean | undefined
}

/**
 * Start of an id range that is otherwise unused and also available in containers. See
 * https://systemd.io/UIDS-GIDS/. `deploy/aether-isolation@.service` repeats these numbers.
 */
export const UID_MIN = 60_706
export const UID_MAX = 61_183

/** Where the range began up to 0.12.0. systemd has given the ids below `UID_MIN` to login screens. */
const FORMER_UID_MIN = 60_578

/** Reports whether a user id is in the range for slices. */
export function isSliceUser(uid: number): boolean {
  return uid >= FORMER_UID_MIN && uid <= UID_MAX
}
