/** Removes secrets from settings and text that are shared with other people. */

const HIDDEN = '[hidden]'

/** Hides tokens, webhook secrets, and the credentials and query strings of URLs. */
function redactText(text: string): string {
  return text
    .replace(/\b(?:aether_(?=[\w.-]*[A-Z-]|[\w.]*[0-9a-f]{24})[\w.-]{43,}|whsec_[\w+/=]+)/g, HIDDEN)
    .replace(/\b([a-z][a-z0-9+]{0,15}:\/\/)[^\s"/]*@/gi, `$1${HIDDEN}@`)
    .replace(/\b(https?:\/\/[^\s"?]{1,2000}\?)[^\s"\\]+/gi, `$1${HIDDEN}`)
}

/**
 * Returns a copy of JSON or TOML data in which strings are redacted, and values whose key suggests
 * a secret are hidden. `hidesAllStrings` hides every string, for data with user-defined keys.
 */
export function redact(value: unknown, hidesAllStrings = false, name = ''): unknown {
  if (Array.isArray(value)) return value.map((item) => redact(item, hidesAllStrings))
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
