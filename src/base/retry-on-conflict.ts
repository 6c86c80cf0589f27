/**
 * Each conflict means that another writer has succeeded, so this many may change one entry at the
 * same moment.
 */
const ATTEMPTS_MAX = 64

/** The `contended` result for callers that refuse with `Unavailable`. */
export const CONTENDED = {
  ok: false,
  error: { kind: 'unavailable', reason: 'too many concurrent changes' },
} as const

/**
 * The loop of a compare-and-swap. `attempt` reads, writes on the condition that nothing has
 * changed, and resolves with `'conflict'` to be called again; its argument counts the conflicts so
 * far. Resolves with its first other result, or with `contended` after too many conflicts.
 */
export async function retryOnConflict<T, Contended>(
  contended: Contended,
  attempt: (conflicts: number) => Promise<T | 'conflict'>,
  attemptsMax = ATTEMPTS_MAX,
): Promise<T | Contended> {
  for (let conflicts = 0; conflicts < attemptsMax; conflicts++) {
    const result = await attempt(conflicts)
    if (result !== 'conflict') return result
  }
  return contended
}
