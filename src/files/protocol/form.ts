/** Browser upload forms and their policies. See "POST Policy" in the S3 API reference. */

import { text } from '../../base/bytes.ts'
import { ok } from '../../base/result.ts'
import { parseTimestamp } from '../../base/timestamp.ts'
import { refuse, type S3Result } from '../refusal.ts'

/** Form fields by lower-case name. */
export type FormFields = ReadonlyMap<string, string>

export type FormFile = {
  readonly name: string
  /** Streams the file content. Ends early if the form is truncated. */
  pieces(): AsyncIterable<Uint8Array>
  /** Reports whether the whole file was received. Valid only after the last piece. */
  isComplete(): boolean
}

export type Form = { readonly fields: FormFields; readonly file: FormFile }

/** Inclusive range of file sizes that a policy allows. */
export type SizeRange = { readonly bytesMin: number; readonly bytesMax: number }

type FieldCondition = { readonly field: string; readonly value: string; readonly isPrefix: boolean }

type Policy = SizeRange & {
  readonly expiresMs: number
  readonly conditions: readonly FieldCondition[]
}

/** Fields that need no policy condition. Checksums are safe, as they can only reject a file. */
const EXEMPT_FIELD =
  /^(?:policy|signature|awsaccesskeyid|x-amz-signature|x-(?:ignore|amz-checksum)-.*)$/

/**
 * Checks `fields`, which must include `bucket`, against the form's policy. Every condition must be
 * met, and every field must have a condition unless it matches `EXEMPT_FIELD`. Returns the allowed
 * file sizes.
 */
export function checkPolicy(fields: FormFields, nowMs: number): S3Result<SizeRange> {
  const policy = parsePolicy(fields.get('policy') ?? '')
  if (!policy.ok) return policy
  const { expiresMs, conditions, bytesMin, bytesMax } = policy.value
  if (nowMs > expiresMs) return denied('Policy expired.')
  const failed = conditions.find((each) => !isMet(each, fields.get(each.field) ?? ''))
  if (failed !== undefined) {
    const shown = [failed.isPrefix ? 'starts-with' : 'eq', `$${failed.field}`, failed.value]
    return denied(`Policy Condition failed: ${JSON.stringify(shown)}`)
  }
  const fieldsWithCondition = new Set(conditions.map(({ field }) => field))
  const extra = [...fields.keys()].filter(
    (name) => !fieldsWithCondition.has(name) && !EXEMPT_FIELD.test(name),
  )
  if (extra.length > 0) return denied(`Extra input fields: ${extra.join(', ')}`)
  return ok({ bytesMin, bytesMax })
}

function isMet({ field, value, isPrefix }: FieldCondition, actual: string): boolean {
  if (!isPrefix) return actual === value
  // Check every listed type. A browser uses the last type, so `image/png, text/html` is not an
  // image.
  const values = field === 'content-type' ? actual.split(/\s*,\s*/) : [actual]
  return values.every((each) => each.startsWith(value))
}

function parsePolicy(encoded: string): S3Result<Policy> {
  let document: { readonly expiration?: unknown; readonly conditions?: unknown } | null
  try {
    document = JSON.parse(text(Uint8Array.fromBase64(encoded)))
  } catch {
    return invalid('it must be base64-encoded JSON')
  }
  const { expiration, conditions: listed } = document ?? {}
  const isTime = typeof expiration === 'string' && /^\d{4}-\d\d-\d\dT[\d:.]+Z$/.test(expiration)
  const expiresMs = isTime ? parseTimestamp(expiration) : Number.NaN
  if (Number.isNaN(expiresMs)) return invalid('it needs an expiration such as 2030-01-01T12:00:00Z')
  if (!Array.isArray(listed)) return invalid('"conditions" must be a list')

  const conditions: FieldCondition[] = []
  let bytesMin = 0
  let bytesMax = Number.POSITIVE_INFINITY
  for (const condition of listed) {
    const [operator, first, second] = asList(condition)
    const name = typeof operator === 'string' ? operator.toLowerCase() : ''
    const isComparison = name === 'eq' || name === 'starts-with'
    if (name === 'content-length-range' && isSize(first) && isSize(second)) {
      bytesMin = Math.max(bytesMin, Number(first))
      bytesMax = Math.min(bytesMax, Number(second))
    } else if (isComparison && isField(first) && isScalar(second)) {
      const field = first.slice(1).toLowerCase()
      conditions.push({ field, value: `${second}`, isPrefix: name === 'starts-with' })
    } else {
      return invalid(`${JSON.stringify(condition)} is not a valid condition`)
    }
  }
  return ok({ expiresMs, conditions, bytesMin, bytesMax })
}

/**
 * Normalizes a condition to a list: `{"acl": "private"}` is short for `["eq", "$acl", "private"]`.
 * Returns an empty list unless the condition is a list of three items or an object with one entry.
 */
function asList(condition: unknown): readonly unknown[] {
  if (Array.isArray(condition)) return condition.length === 3 ? condition : []
  if (typeof condition !== 'object' || condition === null) return []
  const [entry, extra] = Object.entries(condition)
  if (entry === undefined || extra !== undefined) return []
  const [field, value] = entry
  return ['eq', `$${field}`, value]
}

function isScalar(value: unknown): value is string | number {
  return typeof value === 'string' || typeof value === 'number'
}

function isSize(value: unknown): boolean {
  return isScalar(value) && /^\d+$/.test(`${value}`)
}

function isField(value: unknown): value is string {
  return typeof value === 'string' && value.startsWith('$')
}

function invalid(reason: string): S3Result<never> {
  return refuse('InvalidPolicyDocument', `The policy is not valid: ${reason}.`)
}

function denied(reason: string): S3Result<never> {
  return refuse('AccessDenied', `Invalid according to Policy: ${reason}`)
}
