/** Conditional requests and ranges (RFC 9110, sections 13 and 14), as S3 implements them. */
import type { ByteRange } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { NO_SUCH_KEY, refuse, type S3Result } from '../refusal.ts'
import type { Headers } from './request.ts'

type Validators = { readonly etag: string; readonly modifiedMs: number }

export const PRECONDITION_FAILED = refuse(
  'PreconditionFailed',
  'At least one of the preconditions you specified did not hold.',
)

/**
 * Evaluates the conditional headers of a read. `prefix` is prepended to the header names, to check
 * the source of a copy.
 */
export function checkRead(
  headers: Headers,
  { etag, modifiedMs }: Validators,
  prefix = '',
): 'proceed' | 'not-modified' | 'failed' {
  const match = headers.get(`${prefix}if-match`)
  const noneMatch = headers.get(`${prefix}if-none-match`)
  // A missing or invalid date parses as NaN, which makes every comparison false.
  const dateOf = (name: string) => Date.parse(headers.get(prefix + name) ?? '')
  const lastModifiedMs = truncateToSecond(modifiedMs)
  const hasFailed =
    match === undefined ? lastModifiedMs > dateOf('if-unmodified-since') : !matchesEtag(match, etag)
  if (hasFailed) return 'failed'
  const isUnchanged =
    noneMatch === undefined
      ? lastModifiedMs <= dateOf('if-modified-since')
      : matchesEtag(noneMatch, etag)
  return isUnchanged ? 'not-modified' : 'proceed'
}

/** Evaluates a write's `If-Match` and `If-None-Match` against the object that it would replace. */
export function checkWrite(headers: Headers, current: Validators | undefined): S3Result {
  const match = headers.get('if-match')
  const noneMatch = headers.get('if-none-match')
  if (current === undefined) return match === undefined ? ok(undefined) : NO_SUCH_KEY
  if (match !== undefined && !matchesEtag(match, current.etag)) return PRECONDITION_FAILED
  if (noneMatch !== undefined && matchesEtag(noneMatch, current.etag)) return PRECONDITION_FAILED
  return ok(undefined)
}

/** Reports whether a list of quoted or unquoted ETags contains `etag` or `*`. */
export function matchesEtag(list: string, etag: string): boolean {
  return list.split(',').some((each) => each.trim() === '*' || unquote(each) === etag)
}

export function unquote(etag: string): string {
  return etag.trim().replace(/^(?:W\/)?"(.*)"$/, '$1')
}

/**
 * Parses the `Range` header, and fails if the range contains none of the object's bytes. Returns
 * undefined, which selects the whole object, if the header is missing or `If-Range` does not match.
 * As in S3, multiple ranges and a malformed range also select the whole object.
 */
export function parseRange(
  headers: Headers,
  { sizeBytes, etag, modifiedMs }: Validators & { readonly sizeBytes: number },
): S3Result<ByteRange | undefined> {
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/.exec(headers.get('range') ?? '') ?? []
  const isBackwards = first !== '' && last !== '' && Number(last) < Number(first)
  const ifRange = headers.get('if-range')
  const isCurrent =
    ifRange === undefined || ifRange === `"${etag}"` || ifRange === httpDate(modifiedMs)
  const hasRange = first !== '' || last !== ''
  if (!hasRange || isBackwards || !isCurrent) return ok(undefined)
  const range = resolveRange(first, last, sizeBytes)
  return range.start < range.end ? ok(range) : invalidRange(sizeBytes)
}

/** Resolves `bytes=<first>-<last>`. If `first` is empty, `last` is a byte count from the end. */
function resolveRange(first: string, last: string, sizeBytes: number): ByteRange {
  if (first === '') return { start: Math.max(0, sizeBytes - Number(last)), end: sizeBytes }
  if (last === '') return { start: Number(first), end: sizeBytes }
  return { start: Number(first), end: Math.min(sizeBytes, Number(last) + 1) }
}

/** Parses `x-amz-copy-source-range`, which must specify both ends and lie within the source. */
export function parseCopyRange(headers: Headers, sizeBytes: number): S3Result<ByteRange> {
  const header = headers.get('x-amz-copy-source-range')
  if (header === undefined) return ok({ start: 0, end: sizeBytes })
  const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(header) ?? []
  const range = { start: Number(first), end: Number(last) + 1 }
  // If the header is malformed, both ends are NaN and the comparison is false.
  const isWellFormed = range.start < range.end
  if (!isWellFormed) {
    return refuse('InvalidArgument', 'x-amz-copy-source-range must be bytes=<first>-<last>.')
  }
  return range.end <= sizeBytes ? ok(range) : invalidRange(sizeBytes)
}

/** Rounds a time down to a whole second, which is the resolution of HTTP dates. */
export function truncateToSecond(ms: number): number {
  return ms - (ms % 1_000)
}

export function httpDate(ms: number): string {
  return new Date(ms).toUTCString()
}

function invalidRange(sizeBytes: number): S3Result<never> {
  return refuse('InvalidRange', `The range is not within the object's ${sizeBytes} bytes.`)
}
