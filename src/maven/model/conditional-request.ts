/**
 * Evaluates conditional and range requests (RFC 9110 §13, §14) from their header values, without
 * I/O. The server's ETags are strong: an ETag is the SHA-256 of the content.
 */
import type { ByteRange } from '../../base/port.ts'

export type Validators = {
  /** The ETag, without quotes. */
  readonly etag: string
  /** Modification time, if known. It is compared in whole seconds, the precision of HTTP dates. */
  readonly modifiedMs: number | undefined
  readonly sizeBytes: number
}

export type RequestConditions = {
  readonly ifMatch: string | undefined
  readonly ifNoneMatch: string | undefined
  readonly ifModifiedSince: string | undefined
  readonly ifUnmodifiedSince: string | undefined
  readonly ifRange: string | undefined
  readonly range: string | undefined
}

export type Decision =
  | { readonly kind: 'full' }
  | { readonly kind: 'part'; readonly range: ByteRange }
  | { readonly kind: 'not-modified' }
  | { readonly kind: 'precondition-failed' }
  | { readonly kind: 'unsatisfiable' }

const FULL: Decision = { kind: 'full' }

/** Chooses the response to a GET, with the precedence of RFC 9110 §13.2.2. */
export function decide(conditions: RequestConditions, validators: Validators): Decision {
  if (failsPrecondition(conditions, validators)) return { kind: 'precondition-failed' }
  if (isNotModified(conditions, validators)) return { kind: 'not-modified' }
  return decideRange(conditions, validators)
}

function failsPrecondition(
  { ifMatch, ifUnmodifiedSince }: RequestConditions,
  validators: Validators,
): boolean {
  if (ifMatch !== undefined) return !matchesEtag(ifMatch, validators.etag, 'strongly')
  if (ifUnmodifiedSince === undefined) return false
  return toSeconds(validators.modifiedMs) > toSeconds(Date.parse(ifUnmodifiedSince))
}

function isNotModified(
  { ifNoneMatch, ifModifiedSince }: RequestConditions,
  validators: Validators,
): boolean {
  if (ifNoneMatch !== undefined) return matchesEtag(ifNoneMatch, validators.etag, 'weakly')
  return ifModifiedSince !== undefined && matchesDate(ifModifiedSince, validators)
}

function decideRange({ range, ifRange }: RequestConditions, validators: Validators): Decision {
  if (range === undefined) return FULL
  if (ifRange !== undefined && !matchesIfRange(ifRange, validators)) return FULL
  const { sizeBytes } = validators
  // Multiple ranges may be ignored (§14.2). No Maven client requests them, and attackers could use
  // them to multiply the server's work.
  const match = /^bytes=(?:(\d{1,15})-(\d{1,15})?|-(\d{1,15}))$/.exec(range.trim())
  if (match === null) return FULL
  const [, first, last, suffix] = match
  if (suffix !== undefined) {
    const length = Math.min(Number(suffix), sizeBytes)
    if (length === 0) return { kind: 'unsatisfiable' }
    return { kind: 'part', range: { start: sizeBytes - length, end: sizeBytes } }
  }
  const start = Number(first)
  const end = last === undefined ? sizeBytes : Math.min(Number(last) + 1, sizeBytes)
  if (last !== undefined && Number(last) < start) return FULL
  if (start >= sizeBytes) return { kind: 'unsatisfiable' }
  return { kind: 'part', range: { start, end } }
}

/** Reports whether `If-Range` matches. It holds one strong ETag or the exact date (§13.1.5). */
function matchesIfRange(ifRange: string, validators: Validators): boolean {
  if (ifRange.startsWith('"')) return ifRange === `"${validators.etag}"`
  return matchesDate(ifRange, validators)
}

/**
 * Reports whether the date is exactly the content's modification time. A later date proves nothing:
 * when the newest build of a SNAPSHOT is deleted, the `-SNAPSHOT` name refers to an older build.
 */
function matchesDate(date: string, { modifiedMs }: Validators): boolean {
  return toSeconds(Date.parse(date)) === toSeconds(modifiedMs)
}

/**
 * Reports whether an ETag list, or `*`, matches `etag`. Weak ETags match only in a weak comparison
 * (§8.8.3.2).
 */
export function matchesEtag(
  list: string,
  etag: string,
  comparison: 'strongly' | 'weakly',
): boolean {
  if (list.trim() === '*') return true
  return list.split(',').some((entry) => {
    const tag = entry.trim()
    return tag === `"${etag}"` || (comparison === 'weakly' && tag === `W/"${etag}"`)
  })
}

/**
 * Converts to whole seconds. An unknown or invalid date becomes NaN, so it neither matches another
 * date nor fails a precondition.
 */
function toSeconds(ms = Number.NaN): number {
  return Math.floor(ms / 1_000)
}
