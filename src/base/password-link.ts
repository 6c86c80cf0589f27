/**
 * The link with which a local user sets their password. The user name and code are in the URL
 * fragment, which browsers do not send, so they never appear in a server log.
 */

/**
 * Minimum password length. It suffices because guesses are limited and the hash is slow. There is
 * no rule about character classes.
 */
export const PASSWORD_LENGTH_MIN = 8

/** Path of the page, relative to the console. */
export const PASSWORD_PAGE = '/set-password'

const PATH = `/console${PASSWORD_PAGE}`

export type PasswordLink = {
  readonly serverUrl: string
  readonly username: string
  readonly code: string
}

export function passwordLink({ serverUrl, username, code }: PasswordLink): string {
  // The link contains no `&`, so it can be pasted into a shell unquoted.
  return `${serverUrl}${PATH}#${code}/${encodeURIComponent(username)}`
}

/**
 * Parses a password link. Returns undefined for other text, such as a link from which a mail client
 * has cut off the fragment.
 */
export function parsePasswordLink(link: string): PasswordLink | undefined {
  const [, serverUrl, code, name] = LINK.exec(link.trim()) ?? []
  if (serverUrl === undefined || code === undefined || name === undefined) return undefined
  try {
    return { serverUrl, code, username: decodeURIComponent(name) }
  } catch {
    return undefined
  }
}

const LINK = new RegExp(`^(https?://[^?#]+)${PATH}(?:\\?[^#]*)?#([\\w-]+)/(.+)$`)
