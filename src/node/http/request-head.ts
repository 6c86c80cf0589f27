import type { IncomingMessage } from 'node:http'

/**
 * Describes an RFC 9112 violation that Node's parser accepts, if the request has one. A request
 * line without a version (§3) results from a line break in the target. With two Host headers
 * (§3.2), a proxy may have used a different host than the node.
 */
export function findViolation({
  httpVersionMajor,
  rawHeaders,
}: IncomingMessage): string | undefined {
  if (httpVersionMajor !== 1) return 'The request line does not end with HTTP/1.1.'
  let hostCount = 0
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = rawHeaders[index] as string
    if (name.length === 'host'.length && name.toLowerCase() === 'host') hostCount += 1
  }
  return hostCount > 1 ? 'The request has more than one Host header.' : undefined
}

/**
 * Splits a request target into its raw, undecoded path and its authority. Only an absolute-form
 * target has an authority, which overrides `Host` (RFC 9112 §3.2.2).
 */
export function splitTarget(target: string): { path: string; authority: string | undefined } {
  if (target.startsWith('/')) return { path: target, authority: undefined }
  const absolute = /^https?:\/\/([^/]*)(\/.*)$/i.exec(target)
  return { path: absolute?.[2] ?? '', authority: absolute?.[1] }
}
