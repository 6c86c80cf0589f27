/** The lifecycle rules of a bucket: expiry of objects and of open uploads, by prefix. */
import { ok } from '../../base/result.ts'
import { notImplemented, type Outcome, refuse } from '../refusal.ts'
import { isKeyTooLong, KEY_TOO_LONG } from './request.ts'
import { childrenOf, childText, malformedXml, type XmlElement, type XmlFields } from './xml.ts'

export type LifecycleRule = {
  readonly id: string
  readonly isEnabled: boolean
  readonly prefix: string
  /** The client has sent `<Prefix>` without a `<Filter>`, and expects it back like that. */
  readonly hasNoFilter?: true | undefined
  /** Objects expire after these days, or from this midnight on. */
  readonly days?: number | undefined
  readonly dateMs?: number | undefined
  /** Uploads are aborted this long after they were begun. */
  readonly uploadDays?: number | undefined
}

/** As in S3. */
const RULES_MAX = 1_000
const ID_LENGTH_MAX = 255

export const DAY_MS = 86_400_000

/** The children that each element may have. Any other would select or do something else. */
const KNOWN: ReadonlyMap<string, readonly string[]> = new Map([
  ['Rule', ['ID', 'Status', 'Prefix', 'Filter', 'Expiration', 'AbortIncompleteMultipartUpload']],
  ['Filter', ['Prefix']],
  ['Expiration', ['Days', 'Date']],
  ['AbortIncompleteMultipartUpload', ['DaysAfterInitiation']],
])

export function parseLifecycle(document: XmlElement): Outcome<readonly LifecycleRule[]> {
  const elements = childrenOf(document, 'Rule')
  if (elements.length === 0 || elements.length > RULES_MAX) {
    return malformedXml(`it must have 1 to ${RULES_MAX} <Rule>`)
  }
  const rules = new Map<string, LifecycleRule>()
  for (const element of elements) {
    const rule = parseRule(element, `rule-${rules.size + 1}`)
    if (!rule.ok) return rule
    const { id } = rule.value
    if (rules.has(id) || id.length > ID_LENGTH_MAX) {
      return invalid(`The ID of a rule must be unique, with at most ${ID_LENGTH_MAX} characters.`)
    }
    rules.set(id, rule.value)
  }
  return ok([...rules.values()])
}

export function lifecycleFields(rules: readonly LifecycleRule[]): XmlFields {
  const Rule = rules.map(({ id, isEnabled, prefix, hasNoFilter, days, dateMs, uploadDays }) => {
    const date = dateMs === undefined ? undefined : new Date(dateMs).toISOString()
    return {
      ID: id,
      ...(hasNoFilter ? { Prefix: prefix } : { Filter: { Prefix: prefix } }),
      Status: isEnabled ? 'Enabled' : 'Disabled',
      Expiration: (days ?? date) === undefined ? undefined : { Days: days, Date: date },
      AbortIncompleteMultipartUpload: uploadDays && { DaysAfterInitiation: uploadDays },
    }
  })
  return { Rule }
}

/** When the rule lets an object of its prefix expire. Infinite for never. */
export function objectExpiryMs({ days, dateMs }: LifecycleRule, modifiedMs: number): number {
  return dateMs ?? midnightAfter(modifiedMs, days)
}

export function uploadExpiryMs({ uploadDays }: LifecycleRule, createdMs: number): number {
  return midnightAfter(createdMs, uploadDays)
}

/** S3 rounds up to the next midnight in UTC. */
function midnightAfter(startMs: number, days = Number.POSITIVE_INFINITY): number {
  return (Math.floor(startMs / DAY_MS) + days + 1) * DAY_MS
}

function parseRule(rule: XmlElement, defaultId: string): Outcome<LifecycleRule> {
  const known = checkChildren(rule)
  if (!known.ok) return known
  const status = childText(rule, 'Status')?.trim()
  if (status !== 'Enabled' && status !== 'Disabled') {
    return malformedXml('<Status> must be Enabled or Disabled')
  }
  const inner = (parent: string, name: string) => {
    const [element] = childrenOf(rule, parent)
    return element && childText(element, name)
  }
  const plainPrefix = childText(rule, 'Prefix')
  const hasFilter = childrenOf(rule, 'Filter').length > 0
  // Without either, a rule whose filter was forgotten would empty the bucket.
  if (hasFilter === (plainPrefix !== undefined)) {
    return malformedXml('a <Rule> needs either <Filter> or <Prefix>')
  }
  const prefix = plainPrefix ?? inner('Filter', 'Prefix') ?? ''
  if (isKeyTooLong(prefix)) return KEY_TOO_LONG

  const days = numberOf(inner('Expiration', 'Days'))
  const uploadDays = numberOf(inner('AbortIncompleteMultipartUpload', 'DaysAfterInitiation'))
  if ([days, uploadDays].some((each) => each !== undefined && !(each >= 1))) {
    return invalid('Days must be a whole number, 1 or more.')
  }
  const date = inner('Expiration', 'Date')?.trim()
  const dateMs = date === undefined ? undefined : Date.parse(date)
  if (dateMs !== undefined && (dateMs % DAY_MS !== 0 || days !== undefined)) {
    return invalid('<Expiration> needs either <Days>, or a <Date> at midnight in UTC.')
  }
  if ((days ?? dateMs ?? uploadDays) === undefined) {
    return refuse(
      'InvalidRequest',
      'A rule needs <Expiration> or <AbortIncompleteMultipartUpload>.',
    )
  }
  return ok({
    id: childText(rule, 'ID') || defaultId,
    isEnabled: status === 'Enabled',
    prefix,
    hasNoFilter: hasFilter ? undefined : true,
    days,
    dateMs,
    uploadDays,
  })
}

function checkChildren(element: XmlElement): Outcome {
  const seen = new Set<string>()
  for (const child of element.children) {
    const { name } = child
    if (!KNOWN.get(element.name)?.includes(name)) {
      return notImplemented(`<${name}> in a lifecycle rule. Only expiry by prefix is supported`)
    }
    if (seen.has(name)) return malformedXml(`<${element.name}> has <${name}> twice`)
    seen.add(name)
    const checked = checkChildren(child)
    if (!checked.ok) return checked
  }
  return ok(undefined)
}

/** NaN when it is no whole number. */
function numberOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  return /^\d{1,9}$/.test(text.trim()) ? Number(text) : Number.NaN
}

function invalid(detail: string): Outcome<never> {
  return refuse('InvalidArgument', detail)
}
