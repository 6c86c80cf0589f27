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

/** Claims of GitHub and GitLab that a stranger's project can have with the same value as ours. */
const GENERIC_CLAIMS: ReadonlySet<string> = new Set([
  'aud',
  'base_ref',
  'deployment_tier',
  'environment',
  'environment_protected',
  'event_name',
  'head_ref',
  'iss',
  'pipeline_source',
  'project_visibility',
  'ref',
  'ref_path',
  'ref_protected',
  'ref_type',
  'repository_visibility',
  'runner_environment',
  'workflow',
])

/** With which the `sub` of every job of GitHub, GitLab and Kubernetes begins. */
const GENERIC_PREFIX = /^(?:repo|project_path|system:serviceaccount):/

/** Whether the rule names whose jobs it means. A public CI service issues tokens to anyone. */
export function isSelective({ claims }: TrustRule): boolean {
  return Object.entries(claims).some(([name, pattern]) => {
    const [fixedStart = ''] = pattern.replace(GENERIC_PREFIX, '').split('*')
    return !GENERIC_CLAIMS.has(name) && /[\p{L}\p{N}]/u.test(fixedStart)
  })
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
