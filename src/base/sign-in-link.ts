/**
 * The link that signs a browser in as an administrator. Its code is in the URL fragment, which
 * browsers do not send, so it never appears in a server log.
 */

/** Lifetime of a link: enough to switch to a browser, and over before anyone reads a saved log. */
export const SIGN_IN_LINK_MINUTES = 10

/** Path of the page, relative to the console. */
export const SIGN_IN_LINK_PAGE = '/sign-in/link'

export function signInLink(serverUrl: string, code: string): string {
  return `${serverUrl}/console${SIGN_IN_LINK_PAGE}#${code}`
}

/** Returns the name of the token that a link gives to a browser. `id` has 12 hex digits. */
export function browserTokenName(id: string): string {
  return `browser-${id}`
}

export function isBrowserToken(name: string): boolean {
  return /^browser-[0-9a-f]{12}$/.test(name)
}
