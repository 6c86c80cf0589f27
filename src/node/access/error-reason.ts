/** Returns an error's message followed by its cause, since `fetch failed` alone is useless. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const { message, cause } = error
  return cause instanceof Error && cause.message ? `${message}: ${cause.message}` : message
}
