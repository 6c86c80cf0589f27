/**
 * Default attempt limit. Each conflict means that another writer has succeeded, so this many
 * writers can change one entry concurrently.
 */
const ATTEMPTS_MAX = 64

/** The `contended` result for callers that fail with `Unavailable`. */
export const CONTENDED = {
  ok: false,
  error: { kind: 'unavailable', reason: 'too many concurrent changes' },
} as const

/**
 * Runs a compare-and-swap loop. `attempt` reads, writes on the condition that nothing has changed,
 * and returns `'conflict'` to be retried. Its argument is the number of conflicts so far. Returns
 * the first other result, or `contended` after too many conflicts.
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

/**
 * Reports whether a write has lost to another write, so that the caller should read again. Unless
 * the kind is `conflict`, a delayed attempt may still succeed: the caller must keep whatever the
 * write refers to, such as a blob.
 */
export function hasMetConflict(error: {
  readonly kind: string
  readonly isConflict?: true
}): boolean {
  return error.kind === 'conflict' || error.isConflict === true
}
