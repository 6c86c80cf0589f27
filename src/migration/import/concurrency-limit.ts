import { Semaphore } from '../../base/semaphore.ts'

/** Runs the tasks that it is given, `count` at a time. Any number may wait. */
export function concurrencyLimit(count: number) {
  const semaphore = new Semaphore(count, Number.POSITIVE_INFINITY)
  return <T>(task: () => Promise<T>) => semaphore.run(task) as Promise<T>
}
