type Headers = Readonly<Record<string, string | string[] | undefined>>

/**
 * The target of a request with the scheme, host and port that its client has used, as the router
 * reports them. It stays a path where `http://` and the header `Host` say the same.
 */
export function publicUrlOf(target: string, headers: Headers): string {
  const scheme = headers['x-forwarded-proto']
  const host = headers['x-forwarded-host']
  const port = headers['x-forwarded-port']
  if (scheme === undefined || typeof host !== 'string' || port === undefined) return target
  const name = host.replace(/:\d*$/, '')
  const authority = port === '80' && scheme === 'http' ? name : `${name}:${port}`
  if (name === '' || (scheme === 'http' && authority === headers['host'])) return target
  return `${scheme}://${authority}${target}`
}
