/** A `secret:<name>` reference and its location in a blueprint. */
type SecretUse = { readonly secret: string; readonly path: readonly string[] }

/** Returns the name in a `secret:<name>` reference, or undefined for any other string. */
export function secretOf(value: string): string | undefined {
  return /^secret:(.+)$/.exec(value)?.[1]
}

/** Returns all secret references in a blueprint value, searching tables and arrays recursively. */
export function secretsBelow(value: unknown, path: readonly string[]): readonly SecretUse[] {
  if (typeof value === 'string') {
    const secret = secretOf(value)
    return secret === undefined ? [] : [{ secret, path }]
  }
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, inner]) => secretsBelow(inner, [...path, key]))
}
