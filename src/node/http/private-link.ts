import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'

/**
 * Matches the URL path of a stored file or directory, including the Nexus and Artifactory forms.
 */
const STORED_PATH =
  /^(?:\/nexus)?\/(?:repository|artifactory|content\/(?:repositories|groups))\/([\x21-\x7e]+)$/

/** Matches a page of a Javadoc or sources jar. The captures omit the ticket, which has expired. */
const JAR_PAGE = /^\/((?:javadoc|sources)(?:\/[^/]+){3})(?:\/~[^/]*)?(\/.*)?$/

/**
 * Returns the console URL for a file that a user opened in a browser without credentials, since
 * only the console has their token. The URL is relative, so it works under any path prefix.
 */
export function consolePageFor({ method, url = '', headers }: IncomingMessage): string | undefined {
  if (method !== 'GET' || headers.authorization !== undefined || !isNavigation(headers)) {
    return undefined
  }
  const [path = ''] = url.split('?', 1)
  const page = pageOf(path, url.slice(path.length))
  if (page === undefined) return undefined
  const directories = path.split('/').slice(1, -1)
  return `${'../'.repeat(directories.length)}console/${page}`
}

function pageOf(path: string, query: string): string | undefined {
  const [, file] = STORED_PATH.exec(path) ?? []
  if (file !== undefined) return `files/${file}`
  const [, jar, entry = '/'] = JAR_PAGE.exec(path) ?? []
  // Javadoc has the search text in the query, and with JDK 8 the page of the main frame.
  return jar && jar + entry + query
}

/**
 * Reports whether a browser is navigating to the URL. `Accept` is ignored, because Java's default
 * includes `text/html`. Browsers do not send `Sec-Fetch-Mode` over plain HTTP.
 */
function isNavigation(headers: IncomingHttpHeaders): boolean {
  return headers['sec-fetch-mode'] === 'navigate' || headers['upgrade-insecure-requests'] === '1'
}
