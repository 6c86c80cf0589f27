/** The replies of the bundled services to clients that must use TLS. */

/** Explains the refusal. `section` is the service's section in `aether.toml`. */
export function describePlainRefusal(section: string): string {
  const setting = `set allow_plain = true in [${section}] of aether.toml`
  return `This port requires TLS from other machines. Turn on TLS in the client, which needs tls_certificate on the node, or ${setting}.`
}

/** Returns a complete HTTP response with the status 403. */
export function forbiddenResponse(contentType: string, body: string): string {
  return [
    'HTTP/1.1 403 Forbidden',
    `Content-Type: ${contentType}`,
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
    '',
    body,
  ].join('\r\n')
}
