let cachedMs = 0

/**
 * Returns `performance.now()`, cached for the current tick. One network event can carry hundreds of
 * calls, and on some machines reading the clock costs as much as forwarding a call.
 */
export function cachedNowMs(): number {
  if (cachedMs === 0) {
    cachedMs = performance.now()
    process.nextTick(invalidate)
  }
  return cachedMs
}

function invalidate(): void {
  cachedMs = 0
}
