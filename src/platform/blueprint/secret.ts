/** A place in a blueprint that has `secret:<name>`. */
type SecretUse = { readonly secret: string; readonly path: readonly string[] }

/** The name of the secret that a text of a blueprint stands for. */
export function secretOf(value: string): string | undefined {
  return /^secret:(.+)$/.exec(value)?.[1]
}

/** The secrets in a value of a blueprint, in tables and arrays at any depth. */
export function secretsBelow(value: unknown, path: readonly string[]): readonly SecretUse[] {
  if (typeof value === 'string') {
    const secret = secretOf(value)
    return secret === undefined ? [] : [{ secret, path }]
  }
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, inner]) => secretsBelow(inner, [...path, key]))
}
