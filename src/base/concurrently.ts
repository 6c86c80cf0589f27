/**
 * Runs `work` for each item, with at most `concurrency` calls at a time. `worker` is an index below
 * `concurrency`. After a rejection no new work starts, and the first error is thrown once the
 * running calls have finished.
 */
export async function concurrently<T>(
  items: Iterable<T>,
  concurrency: number,
  work: (item: T, worker: number) => Promise<void>,
): Promise<void> {
  const queue = items[Symbol.iterator]()
  const errors: unknown[] = []
  const runWorker = async (worker: number) => {
    try {
      for (let next = queue.next(); !next.done; next = queue.next()) {
        if (errors.length > 0) return
        await work(next.value, worker)
      }
    } catch (error) {
      errors.push(error)
    }
  }
  await Promise.all(Array.from({ length: concurrency }, (_, worker) => runWorker(worker)))
  if (errors.length > 0) throw errors[0]
}
