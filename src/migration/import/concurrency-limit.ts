import { Semaphore } from '../../base/semaphore.ts'

/** Returns a function that runs at most `count` tasks concurrently. Its queue is unbounded. */
export function concurrencyLimit(count: number) {
  const semaphore = new Semaphore(count, Number.POSITIVE_INFINITY)
  return <T>(task: () => Promise<T>) => semaphore.run(task) as Promise<T>
}
