/** Reports whether `host` is a loopback name or address. IPv6 brackets are allowed. */
export function isLoopback(host: string): boolean {
  return /^(?:localhost|::1|\[::1\]|127\.\d{1,3}\.\d{1,3}\.\d{1,3})$/.test(host)
}
