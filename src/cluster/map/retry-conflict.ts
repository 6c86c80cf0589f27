import type { Conflict, MapOperation } from '../../base/port.ts'
import type { Consistency } from './quorum.ts'

/**
 * Reports whether the conflict of a retry rules out every attempt of the write. The primary has
 * found no record of the request, so no attempt has succeeded yet. An entry never gets an old
 * version back, unless an eventual space rolls back. But it can become absent again, and a delayed
 * attempt would then succeed.
 */
export function isConflictFinal(
  { key }: Pick<Conflict, 'key'>,
  operations: readonly MapOperation[],
  consistency: Consistency,
): boolean {
  if (consistency !== 'strong') return false
  return !operations.some(({ sortKey, condition }) => sortKey === key && condition === 'absent')
}
