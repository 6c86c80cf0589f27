let startMs = 0

/**
 * The time at which the current event of the loop began, by `performance.now()`: hundreds of calls
 * come with one event, and on some machines the clock takes as long as the rest of passing on a
 * call.
 */
export function cachedNowMs(): number {
  if (startMs === 0) {
    startMs = performance.now()
    process.nextTick(end)
  }
  return startMs
}

function end(): void {
  startMs = 0
}
