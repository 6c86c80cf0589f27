import type { TrustRule } from '../../../api-types/trust.ts'

export type Claims = Readonly<Record<string, unknown>>

/** Whether a token has the audience and all claims of the rule. */
export function matchesClaims(rule: TrustRule, claims: Claims): boolean {
  return (
    valuesOf(claims, 'aud').includes(rule.audience) &&
    Object.entries(rule.claims).every(([name, pattern]) => hasClaim(claims, name, pattern))
  )
}

/** A list matches if one of its items does. */
export function hasClaim(claims: Claims, name: string, pattern: string): boolean {
  return valuesOf(claims, name).some((text) => matches(pattern, text))
}

/** The value of a claim, or the items of a list. Numbers and booleans become text. */
export function valuesOf(claims: Claims, name: string): string[] {
  const values = [claimAt(claims, name)].flat()
  return values.filter((value) => typeof value !== 'object' && value !== undefined).map(String)
}

/** Dots lead into objects, as in `realm_access.roles`, unless they belong to a name, as in a URL. */
export function claimAt(claims: Claims, path: string): unknown {
  if (Object.hasOwn(claims, path)) return claims[path]
  for (const [name, value] of Object.entries(claims)) {
    if (typeof value !== 'object' || value === null || !path.startsWith(`${name}.`)) continue
    const inner = claimAt(value as Claims, path.slice(name.length + 1))
    if (inner !== undefined) return inner
  }
  return undefined
}

/** `*` stands for any text. Not a regular expression, which could take exponential time. */
function matches(pattern: string, text: string): boolean {
  const [first = '', ...middle] = pattern.split('*')
  const last = middle.pop()
  if (last === undefined) return text === first
  if (!text.startsWith(first)) return false
  let at = first.length
  for (const part of middle) {
    const found = text.indexOf(part, at)
    if (found < 0) return false
    at = found + part.length
  }
  return text.slice(at).endsWith(last)
}
