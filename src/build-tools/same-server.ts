/**
 * Reports whether two URLs have the same scheme, host and port. All loopback hosts count as equal.
 */
export function isSameServer(url: string, server: string): boolean {
  return normalizeOrigin(url) === normalizeOrigin(server)
}

function normalizeOrigin(url: string): string | undefined {
  const parsed = URL.parse(url)
  if (parsed === null) return undefined
  const isLoopback = /^(?:localhost|127\..*|\[::1\])$/.test(parsed.hostname)
  return `${parsed.protocol}//${isLoopback ? 'localhost' : parsed.hostname}:${parsed.port}`
}
