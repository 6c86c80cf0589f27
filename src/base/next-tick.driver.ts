import { executionAsyncResource } from 'node:async_hooks'

const retained: object[] = []

/**
 * Keeps `process.nextTick` fast, which Node calls several times for each request. When the heap is
 * collected while no tick is queued, V8 drops the hidden class of the queue's entries, and from
 * then on builds each entry on a slow path. One entry that stays alive retains the class.
 */
export function keepNextTickFast(): void {
  process.nextTick(() => retained.push(executionAsyncResource()))
}
