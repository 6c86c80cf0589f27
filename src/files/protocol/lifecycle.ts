/** Bucket lifecycle rules, which expire objects and incomplete uploads by key prefix. */

import { DAY_MS } from '../../base/duration.ts'
import { ok } from '../../base/result.ts'
import { parseTimestamp } from '../../base/timestamp.ts'
import { notImplemented, refuse, type S3Result } from '../refusal.ts'
import { isKeyTooLong, KEY_TOO_LONG } from './request.ts'
import { childrenOf, childText, malformedXml, type XmlElement, type XmlFields } from './xml.ts'

export type LifecycleRule = {
  readonly id: string
  readonly isEnabled: boolean
  readonly prefix: string
  /** Set if the client sent `<Prefix>` without `<Filter>`. It expects the same form back. */
  readonly hasNoFilter?: true | undefined
  /** Object expiry: either an age in days, or a date at midnight UTC. */
  readonly days?: number | undefined
  readonly dateMs?: number | undefined
  /** Age in days at which incomplete uploads are aborted. */
  readonly uploadDays?: number | undefined
}

/** Limits on the rule count and the id length, as in S3. */
const RULES_MAX = 1_000
const ID_LENGTH_MAX = 255

/**
 * Supported children of each element. Others are rejected, as they would change a rule's meaning.
 */
const SUPPORTED_CHILDREN: ReadonlyMap<string, readonly string[]> = new Map([
  ['Rule', ['ID', 'Status', 'Prefix', 'Filter', 'Expiration', 'AbortIncompleteMultipartUpload']],
  ['Filter', ['Prefix']],
  ['Expiration', ['Days', 'Date']],
  ['AbortIncompleteMultipartUpload', ['DaysAfterInitiation']],
])

export function parseLifecycle(document: XmlElement): S3Result<readonly LifecycleRule[]> {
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
    const hasExpiration = days !== undefined || date !== undefined
    return {
      ID: id,
      ...(hasNoFilter ? { Prefix: prefix } : { Filter: { Prefix: prefix } }),
      Status: isEnabled ? 'Enabled' : 'Disabled',
      Expiration: hasExpiration ? { Days: days, Date: date } : undefined,
      AbortIncompleteMultipartUpload: uploadDays && { DaysAfterInitiation: uploadDays },
    }
  })
  return { Rule }
}

/** Returns when the rule expires an object under its prefix, or Infinity if it never does. */
export function objectExpiryMs({ days, dateMs }: LifecycleRule, modifiedMs: number): number {
  return dateMs ?? midnightAfter(modifiedMs, days)
}

export function uploadExpiryMs({ uploadDays }: LifecycleRule, createdMs: number): number {
  return midnightAfter(createdMs, uploadDays)
}

/** Adds `days` to `startMs`, and rounds up to the next midnight UTC, as S3 does. */
function midnightAfter(startMs: number, days = Number.POSITIVE_INFINITY): number {
  return (Math.floor(startMs / DAY_MS) + days + 1) * DAY_MS
}

function parseRule(rule: XmlElement, defaultId: string): S3Result<LifecycleRule> {
  const supported = checkChildren(rule)
  if (!supported.ok) return supported
  const status = childText(rule, 'Status')?.trim()
  if (status !== 'Enabled' && status !== 'Disabled') {
    return malformedXml('<Status> must be Enabled or Disabled')
  }
  const nestedText = (parent: string, name: string) => {
    const [element] = childrenOf(rule, parent)
    return element && childText(element, name)
  }
  const plainPrefix = childText(rule, 'Prefix')
  const hasPlainPrefix = plainPrefix !== undefined
  const hasFilter = childrenOf(rule, 'Filter').length > 0
  // Require exactly one of the two, so that a forgotten filter cannot empty the bucket.
  if (hasFilter === hasPlainPrefix) {
    return malformedXml('a <Rule> needs either <Filter> or <Prefix>')
  }
  const prefix = plainPrefix ?? nestedText('Filter', 'Prefix') ?? ''
  if (isKeyTooLong(prefix)) return KEY_TOO_LONG

  const days = parseWholeNumber(nestedText('Expiration', 'Days'))
  const uploadDays = parseWholeNumber(
    nestedText('AbortIncompleteMultipartUpload', 'DaysAfterInitiation'),
  )
  if (isInvalidDayCount(days) || isInvalidDayCount(uploadDays)) {
    return invalid('Days must be a whole number, 1 or more.')
  }
  const date = nestedText('Expiration', 'Date')?.trim()
  const dateMs = date === undefined ? undefined : parseTimestamp(date)
  const hasDaysAndDate = days !== undefined && dateMs !== undefined
  if (hasDaysAndDate || isInvalidDate(dateMs)) {
    return invalid('<Expiration> needs either <Days>, or a <Date> at midnight in UTC.')
  }
  const hasAction = days !== undefined || dateMs !== undefined || uploadDays !== undefined
  if (!hasAction) {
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

function checkChildren(element: XmlElement): S3Result {
  const seen = new Set<string>()
  for (const child of element.children) {
    const { name } = child
    if (!SUPPORTED_CHILDREN.get(element.name)?.includes(name)) {
      return notImplemented(`<${name}> in a lifecycle rule. Only expiry by prefix is supported`)
    }
    if (seen.has(name)) return malformedXml(`<${element.name}> has <${name}> twice`)
    seen.add(name)
    const checked = checkChildren(child)
    if (!checked.ok) return checked
  }
  return ok(undefined)
}

/** Parses an optional whole number. Returns NaN if the text is invalid. */
function parseWholeNumber(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  return /^\d{1,9}$/.test(text.trim()) ? Number(text) : Number.NaN
}

function isInvalidDayCount(days: number | undefined): boolean {
  return days !== undefined && (Number.isNaN(days) || days < 1)
}

/** Reports whether a date is set, but is NaN or not at midnight UTC. */
function isInvalidDate(dateMs: number | undefined): boolean {
  return dateMs !== undefined && dateMs % DAY_MS !== 0
}

function invalid(detail: string): S3Result<never> {
  return refuse('InvalidArgument', detail)
}
