import type { TrustRule } from '../../../api-types/trust.ts'

export type Claims = Readonly<Record<string, unknown>>

/** Reports whether a token's claims match the rule's audience and all of its claim patterns. */
export function matchesClaims(rule: TrustRule, claims: Claims): boolean {
  return (
    valuesOf(claims, 'aud').includes(rule.audience) &&
    Object.entries(rule.claims).every(([name, pattern]) => hasClaim(claims, name, pattern))
  )
}

/** Reports whether a claim matches the pattern. A list claim matches if any item does. */
export function hasClaim(claims: Claims, name: string, pattern: string): boolean {
  return valuesOf(claims, name).some((text) => matches(pattern, text))
}

/**
 * Returns the value of a claim, or the items of a list claim, converted to strings. Objects and
 * nulls are skipped.
 */
export function valuesOf(claims: Claims, name: string): string[] {
  const values = [claimAt(claims, name)].flat()
  return values.filter((value) => typeof value !== 'object' && value !== undefined).map(String)
}

/**
 * Returns the claim at a dotted path such as `realm_access.roles`. A claim name may itself contain
 * dots, as a URL does.
 */
export function claimAt(claims: Claims, path: string): unknown {
  if (Object.hasOwn(claims, path)) return claims[path]
  for (const [name, value] of Object.entries(claims)) {
    if (typeof value !== 'object' || value === null || !path.startsWith(`${name}.`)) continue
    const inner = claimAt(value as Claims, path.slice(name.length + 1))
    if (inner !== undefined) return inner
  }
  return undefined
}

/**
 * Reports whether `text` matches a pattern in which `*` matches anything. Avoids regular
 * expressions, which could take exponential time.
 */
function matches(pattern: string, text: string): boolean {
  const [first = '', ...middle] = pattern.split('*')
  const last = middle.pop()
  if (last === undefined) return text === first
  if (!text.startsWith(first)) return false
  let position = first.length
  for (const part of middle) {
    const partIndex = text.indexOf(part, position)
    if (partIndex < 0) return false
    position = partIndex + part.length
  }
  return text.slice(position).endsWith(last)
}
