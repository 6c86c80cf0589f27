/**
 * Does `work` for each item, `count` at a time; `worker` is below `count`. After a rejection
 * nothing more is begun, and the first error is passed on once the work under way has ended.
 */
export async function concurrently<T>(
  items: Iterable<T>,
  count: number,
  work: (item: T, worker: number) => Promise<void>,
): Promise<void> {
  const queue = items[Symbol.iterator]()
  const errors: unknown[] = []
  const run = async (worker: number) => {
    try {
      for (let next = queue.next(); !next.done && errors.length === 0; next = queue.next()) {
        await work(next.value, worker)
      }
    } catch (error) {
      errors.push(error)
    }
  }
  await Promise.all(Array.from({ length: count }, (_, worker) => run(worker)))
  if (errors.length > 0) throw errors[0]
}
