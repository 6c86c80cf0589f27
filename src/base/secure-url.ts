import { isLoopback } from './loopback.ts'

/** Reports whether the URL is safe from eavesdropping and tampering: HTTPS, or HTTP on loopback. */
export function isSecureUrl(text: string): boolean {
  const url = URL.parse(text)
  return url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(url.hostname))
}
