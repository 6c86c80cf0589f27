export type User = {
  readonly uid: number
  readonly gid: number
  /** Whether the user is reached through the namespace, and not with the privileges of root. */
  readonly isInNamespace?: boolean | undefined
}

/**
 * Start of an id range that is otherwise unused and also available in containers. See
 * https://systemd.io/UIDS-GIDS/. `deploy/aether-isolation@.service` repeats the range.
 */
export const UID_MIN = 60_578
export const UID_MAX = 61_183

/** Reports whether a user id is in the range for slices. */
export function isSliceUser(uid: number): boolean {
  return uid >= UID_MIN && uid <= UID_MAX
}
