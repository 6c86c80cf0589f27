import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'

/**
 * Matches the URL path of a stored file or directory, including the Nexus and Artifactory forms.
 */
const STORED_PATH =
  /^(?:\/nexus)?\/(?:repository|artifactory|content\/(?:repositories|groups))\/([\x21-\x7e]+)$/

/**
 * Returns the console URL for a file that a user opened in a browser without credentials, since
 * only the console has their token. The URL is relative, so it works under any path prefix.
 */
export function consolePageFor({ method, url = '', headers }: IncomingMessage): string | undefined {
  if (method !== 'GET' || headers.authorization !== undefined || !isNavigation(headers)) {
    return undefined
  }
  const [path = ''] = url.split('?', 1)
  const [, file] = STORED_PATH.exec(path) ?? []
  if (!file) return undefined
  const directories = path.split('/').slice(1, -1)
  return `${'../'.repeat(directories.length)}console/files/${file}`
}

/**
 * Reports whether a browser is navigating to the URL. `Accept` is ignored, because Java's default
 * includes `text/html`. Browsers do not send `Sec-Fetch-Mode` over plain HTTP.
 */
function isNavigation(headers: IncomingHttpHeaders): boolean {
  return headers['sec-fetch-mode'] === 'navigate' || headers['upgrade-insecure-requests'] === '1'
}
