/** Takes secrets out of settings and texts that are meant for other people. */

const HIDDEN = '[hidden]'

/** Hides tokens, the secrets of webhooks, and the credentials and queries of URLs. */
function redactText(text: string): string {
  return text
    .replace(/\b(?:aether_(?=[\w.-]*[A-Z-]|[\w.]*[0-9a-f]{24})[\w.-]{43,}|whsec_[\w+/=]+)/g, HIDDEN)
    .replace(/\b([a-z][a-z0-9+]{0,15}:\/\/)[^\s"/]*@/gi, `$1${HIDDEN}@`)
    .replace(/\b(https?:\/\/[^\s"?]{1,2000}\?)[^\s"\\]+/gi, `$1${HIDDEN}`)
}

/**
 * A copy of JSON or TOML data without the values whose names suggest a secret, and with its texts
 * redacted. With `hidesTexts` no text is left: for data whose names other people have chosen.
 */
export function redact(value: unknown, hidesTexts = false, name = ''): unknown {
  if (Array.isArray(value)) return value.map((each) => redact(each, hidesTexts))
  if (typeof value === 'object' && value !== null) {
    const entries = Object.entries(value)
    return Object.fromEntries(entries.map(([key, each]) => [key, redact(each, hidesTexts, key)]))
  }
  if (value === undefined || typeof value === 'boolean') return value
  if (SECRET_NAME.test(name)) return HIDDEN
  if (typeof value !== 'string') return value
  return hidesTexts ? HIDDEN : redactText(value)
}

const SECRET_NAME =
  /(?:password|passphrase|secret|token|credentials?|authorization|encryption_?key)$/i
