import { executionAsyncResource } from 'node:async_hooks'

const retained: object[] = []

/**
 * Keeps `process.nextTick` fast, since Node calls it several times per request. If the heap is
 * collected while no tick is queued, V8 drops the hidden class of the queue's entries, and then
 * builds every later entry on a slow path. Retaining one entry keeps the class alive.
 */
export function keepNextTickFast(): void {
  process.nextTick(() => retained.push(executionAsyncResource()))
}
