/** Removes secrets from settings and text that are shared with other people. */

const HIDDEN = '[hidden]'

/**
 * Matches a token or a webhook secret. Metric names also begin with `aether_`, so a token must
 * contain an uppercase letter, a hyphen or a run of 24 hex digits.
 */
const TOKEN = /\b(?:aether_(?=[\w.-]*[A-Z-]|[\w.]*[0-9a-f]{24})[\w.-]{43,}|whsec_[\w+/=]+)/g

/** Matches a URL up to the end of its credentials, and captures the scheme. */
const URL_CREDENTIALS = /\b([a-z][a-z0-9+]{0,15}:\/\/)[^\s"/]*@/gi

/** Matches a URL with a query string, and captures the part before the query. */
const URL_QUERY = /\b(https?:\/\/[^\s"?]{1,2000}\?)[^\s"\\]+/gi

/** Hides tokens, webhook secrets, and the credentials and query strings of URLs. */
function redactText(text: string): string {
  return text
    .replace(TOKEN, HIDDEN)
    .replace(URL_CREDENTIALS, `$1${HIDDEN}@`)
    .replace(URL_QUERY, `$1${HIDDEN}`)
}

/**
 * Returns a copy of JSON or TOML data in which strings are redacted, and values whose key suggests
 * a secret are hidden. `hidesAllStrings` hides every string, for data with user-defined keys.
 * `name` is the key of `value`.
 */
export function redact(value: unknown, hidesAllStrings = false, name = ''): unknown {
  if (Array.isArray(value)) return value.map((item) => redact(item, hidesAllStrings, name))
  if (typeof value === 'object' && value !== null) {
    const entries = Object.entries(value)
    return Object.fromEntries(
      entries.map(([key, item]) => [key, redact(item, hidesAllStrings, key)]),
    )
  }
  if (value === undefined || typeof value === 'boolean') return value
  if (SECRET_NAME.test(name)) return HIDDEN
  if (typeof value !== 'string') return value
  return hidesAllStrings ? HIDDEN : redactText(value)
}

const SECRET_NAME =
  /(?:password|passphrase|secret|token|credentials?|authorization|encryption_?key)$/i
