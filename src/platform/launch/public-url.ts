type Headers = Readonly<Record<string, string | string[] | undefined>>

/**
 * Returns the absolute URL that the client requested, based on the router's X-Forwarded headers.
 * Returns `target` unchanged if `http://` and the Host header already give that URL.
 */
export function publicUrlOf(target: string, headers: Headers): string {
  const scheme = headers['x-forwarded-proto']
  const host = headers['x-forwarded-host']
  const port = headers['x-forwarded-port']
  if (scheme === undefined || typeof host !== 'string' || port === undefined) return target
  const name = host.replace(/:\d*$/, '')
  if (name === '') return target
  const isHttp = scheme === 'http'
  const authority = isHttp && port === '80' ? name : `${name}:${port}`
  if (isHttp && authority === headers['host']) return target
  return `${scheme}://${authority}${target}`
}
