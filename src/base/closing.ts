/**
 * Calls the close functions in order, and continues after a failure, since a component left open
 * would keep its files and ports. Then rejects with the first failure, if any.
 */
export async function closeInOrder(closers: readonly (() => Promise<unknown>)[]): Promise<void> {
  const failures: unknown[] = []
  for (const close of closers) {
    try {
      await close()
    } catch (failure) {
      failures.push(failure)
    }
  }
  if (failures.length > 0) throw failures[0]
}
