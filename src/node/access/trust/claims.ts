import type { TrustRule } from '../../../api-types/trust.ts'

export type Claims = Readonly<Record<string, unknown>>

/** Whether a token has the audience and all claims of the rule. */
export function matchesClaims(rule: TrustRule, claims: Claims): boolean {
  const hasClaim = ([name, pattern]: [string, string]) =>
    valuesOf(claims, name).some((text) => matches(pattern, text))
  return (
    valuesOf(claims, 'aud').includes(rule.audience) && Object.entries(rule.claims).every(hasClaim)
  )
}

/** Claims that are the same for all jobs of an issuer, or that any job can choose. */
const SHARED_CLAIMS: ReadonlySet<string> = new Set(['iss', 'aud'])

/** Whether the rule picks out certain jobs. A public CI service issues tokens to anyone. */
export function isSelective({ claims }: TrustRule): boolean {
  return Object.entries(claims).some(
    ([name, pattern]) => !SHARED_CLAIMS.has(name) && /[\p{L}\p{N}]/u.test(pattern),
  )
}

/** A list matches if one of its items does. Numbers and booleans are compared as text. */
export function valuesOf(claims: Claims, name: string): string[] {
  const values = Object.hasOwn(claims, name) ? [claims[name]].flat() : []
  return values.filter((value) => typeof value !== 'object' && value !== undefined).map(String)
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
