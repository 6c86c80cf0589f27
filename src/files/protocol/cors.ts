/** Bucket CORS rules: their XML form, and the response headers that they produce. */
import { ok } from '../../base/result.ts'
import { refuse, type S3Result } from '../refusal.ts'
import { HEADER_NAME, type Headers } from './request.ts'
import { childrenOf, childText, malformedXml, type XmlElement, type XmlFields } from './xml.ts'

/** A CORS rule. Each origin and allowed header may contain one `*` wildcard. */
export type CorsRule = {
  readonly id?: string | undefined
  readonly origins: readonly string[]
  readonly methods: readonly string[]
  readonly headers: readonly string[]
  readonly exposedHeaders: readonly string[]
  readonly maxAgeSeconds?: number | undefined
}

/** Maximum number of rules per bucket, as in S3. */
const RULES_MAX = 100
const METHODS = ['GET', 'PUT', 'POST', 'DELETE', 'HEAD']

/** Value of `Vary`, which keeps caches from serving one origin's response to another origin. */
export const VARY = 'Origin, Access-Control-Request-Headers, Access-Control-Request-Method'

export function parseCors(document: XmlElement): S3Result<readonly CorsRule[]> {
  const elements = childrenOf(document, 'CORSRule')
  if (elements.length === 0 || elements.length > RULES_MAX) {
    return malformedXml(`it must have 1 to ${RULES_MAX} <CORSRule>`)
  }
  const rules: CorsRule[] = []
  for (const element of elements) {
    const rule = parseRule(element)
    if (!rule.ok) return rule
    rules.push(rule.value)
  }
  return ok(rules)
}

export function corsFields(rules: readonly CorsRule[]): XmlFields {
  const CORSRule = rules.map((rule) => ({
    ID: rule.id,
    AllowedOrigin: rule.origins,
    AllowedMethod: rule.methods,
    AllowedHeader: rule.headers,
    ExposeHeader: rule.exposedHeaders,
    MaxAgeSeconds: rule.maxAgeSeconds,
  }))
  return { CORSRule }
}

/**
 * Returns the CORS headers from the first rule that allows the request, or undefined if no rule
 * does. For a preflight, the rules are matched against the request that it announces.
 */
export function corsHeaders(
  rules: readonly CorsRule[],
  method: string,
  headers: Headers,
): Record<string, string> | undefined {
  const origin = headers.get('origin')
  if (origin === undefined) return undefined
  const requestedMethod = headers.get('access-control-request-method') ?? method
  const requestedHeaders = (headers.get('access-control-request-headers') ?? '')
    .toLowerCase()
    .split(/[\s,]+/)
    .filter((name) => name !== '')
  const allowsHeader = (rule: CorsRule, name: string) =>
    rule.headers.some((pattern) => matchesWildcard(pattern.toLowerCase(), name))
  const rule = rules.find(
    (each) =>
      each.origins.some((pattern) => matchesWildcard(pattern, origin)) &&
      each.methods.includes(requestedMethod) &&
      requestedHeaders.every((name) => allowsHeader(each, name)),
  )
  if (rule === undefined) return undefined
  const { origins, methods, exposedHeaders, maxAgeSeconds } = rule
  const allowsAnyOrigin = origins.includes('*')
  return {
    'access-control-allow-origin': allowsAnyOrigin ? '*' : origin,
    'access-control-allow-methods': methods.join(', '),
    ...(!allowsAnyOrigin && { 'access-control-allow-credentials': 'true' }),
    ...(requestedHeaders.length > 0 && {
      'access-control-allow-headers': requestedHeaders.join(', '),
    }),
    ...(exposedHeaders.length > 0 && {
      'access-control-expose-headers': exposedHeaders.join(', '),
    }),
    ...(maxAgeSeconds !== undefined && { 'access-control-max-age': `${maxAgeSeconds}` }),
    vary: VARY,
  }
}

function parseRule(element: XmlElement): S3Result<CorsRule> {
  const textsOf = (name: string) => childrenOf(element, name).map(({ text }) => text.trim())
  const origins = textsOf('AllowedOrigin')
  const methods = textsOf('AllowedMethod')
  const headers = textsOf('AllowedHeader')
  const exposedHeaders = textsOf('ExposeHeader')
  const [maxAge] = textsOf('MaxAgeSeconds')
  if (origins.length === 0 || methods.length === 0) {
    return malformedXml('a <CORSRule> needs <AllowedOrigin> and <AllowedMethod>')
  }
  if (maxAge !== undefined && !/^\d{1,9}$/.test(maxAge)) {
    return malformedXml('<MaxAgeSeconds> must be a whole number')
  }
  const invalidMethod = methods.find((each) => !METHODS.includes(each))
  if (invalidMethod !== undefined) {
    const detail = `A CORS rule can allow ${METHODS.join(', ')}, not ${invalidMethod}.`
    return refuse('InvalidRequest', detail)
  }
  const invalidPattern = [...origins, ...headers].find((each) => each.split('*').length > 2)
  if (invalidPattern !== undefined) {
    return refuse('InvalidRequest', `${invalidPattern} has more than one *.`)
  }
  const invalidName = exposedHeaders.find((each) => !HEADER_NAME.test(each) || each.includes('*'))
  if (invalidName !== undefined) {
    const detail = `<ExposeHeader> takes the name of one header, not ${invalidName}.`
    return refuse('InvalidRequest', detail)
  }
  const maxAgeSeconds = maxAge === undefined ? undefined : Number(maxAge)
  return ok({
    id: childText(element, 'ID'),
    origins,
    methods,
    headers,
    exposedHeaders,
    maxAgeSeconds,
  })
}

function matchesWildcard(pattern: string, value: string): boolean {
  const [start = '', end] = pattern.split('*')
  if (end === undefined) return value === start
  return value.startsWith(start) && value.slice(start.length).endsWith(end)
}
