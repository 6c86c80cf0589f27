/** The initial and the maximum delay of an exponential back-off. */
export type BackOff = { readonly firstMs: number; readonly maxMs: number }

/**
 * Returns the delay after `failures` consecutive failures: `firstMs` after the first, then doubling
 * up to `maxMs`.
 */
export function backOffMs({ firstMs, maxMs }: BackOff, failures: number): number {
  // The exponent is capped, because a `firstMs` of zero times infinity would be NaN.
  const doublings = Math.min(failures - 1, 64)
  return Math.min(firstMs * 2 ** doublings, maxMs)
}
