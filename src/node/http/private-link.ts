import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'

/** The URL of a stored file or directory, also in the forms of Nexus and Artifactory. */
const STORED_PATH =
  /^(?:\/nexus)?\/(?:repository|artifactory|content\/(?:repositories|groups))\/([\x21-\x7e]+)$/

/**
 * Returns the console's page for a file that a person has opened without credentials, since only
 * the console has their token. The URL is relative, and so works below any path prefix.
 */
export function consolePageFor({ method, url = '', headers }: IncomingMessage): string | undefined {
  if (method !== 'GET' || headers.authorization !== undefined || !isNavigation(headers)) {
    return undefined
  }
  const [path = ''] = url.split('?', 1)
  const [, file] = STORED_PATH.exec(path) ?? []
  return file && `${'../'.repeat(path.split('/').length - 2)}console/files/${file}`
}

/** Ignores `Accept`, since Java's default has `text/html`. Plain HTTP gets no `Sec-Fetch-Mode`. */
function isNavigation(headers: IncomingHttpHeaders): boolean {
  return headers['sec-fetch-mode'] === 'navigate' || headers['upgrade-insecure-requests'] === '1'
}
