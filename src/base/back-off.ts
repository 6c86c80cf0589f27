/** The first and the longest pause of an exponential back-off. */
export type BackOff = { readonly firstMs: number; readonly maxMs: number }

/** The pause after so many failures in a row: `firstMs` after one, and twice as long after each. */
export function backOffMs({ firstMs, maxMs }: BackOff, failures: number): number {
  // Zero times an infinite power would be NaN.
  return Math.min(firstMs * 2 ** Math.min(failures - 1, 64), maxMs)
}
