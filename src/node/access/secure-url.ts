import { isLoopback } from './guard.ts'

/** Reports whether the URL is safe from eavesdropping and tampering: HTTPS, or HTTP on loopback. */
export function isSecureUrl(text: string): boolean {
  const url = URL.parse(text)
  return url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(url.hostname))
}

/** Returns an error's message followed by its cause, since `fetch failed` alone is useless. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  const { message, cause } = error
  return cause instanceof Error && cause.message ? `${message}: ${cause.message}` : message
}
