import type { CallErrorKind } from 'aether/slice'
import { err, ok, type Result } from '../../base/result.ts'
import type { Problem } from '../index.ts'

/** The reason why a call failed. `detail` is for people, and does not include the method name. */
export type CallFailure = { readonly kind: CallErrorKind; readonly detail: string }

/**
 * Size limit of an input or result, as in comparable RPC systems. Larger data belongs in a
 * repository.
 */
export const CALL_BYTES_MAX = 4 * 1_024 * 1_024

/** Default timeout of a call. */
export const CALL_MS = 10_000

/** Longest timeout, about 24 days, which is the limit of Node's timers. Longer ones are clamped. */
export const CALL_MS_MAX = 2 ** 31 - 1

/** The headers of a call over HTTP. */
export const CALL_HEADER = 'Aether-Call'
export const DEADLINE_HEADER = 'Aether-Deadline-Ms'

/** Parses the deadline header into the caller's timeout. */
export function parseWaitMs(header: unknown = CALL_MS): Result<number, CallFailure> {
  const waitMs = Number(header)
  if (!Number.isNaN(waitMs)) return ok(Math.min(waitMs, CALL_MS_MAX))
  const detail = `${DEADLINE_HEADER} must be a number of milliseconds, not '${header}'`
  return err({ kind: 'refused-input', detail })
}

/**
 * Rounds the remaining time up to whole milliseconds. Ignores the floating-point error of a time
 * difference, which would otherwise add a millisecond.
 */
export function wholeMs(remainingMs: number): number {
  return Math.max(0, Math.ceil(remainingMs - FLOAT_ERROR_MS))
}

const FLOAT_ERROR_MS = 0.001

const STATUS: Readonly<Record<CallErrorKind, readonly [number, string]>> = {
  'refused-input': [400, 'Input rejected'],
  forbidden: [403, 'Forbidden'],
  unknown: [404, 'Unknown service or method'],
  failed: [500, 'The method failed'],
  'outcome-unknown': [502, 'Outcome unknown'],
  overloaded: [503, 'Overloaded'],
  'no-instance': [503, 'No instance'],
  timeout: [504, 'Call timed out'],
}

export function problemOf({ kind, detail }: CallFailure): Problem {
  const [status, title] = STATUS[kind]
  return { status, title, detail, kind }
}

/**
 * Converts an HTTP error response to a failure. Programs in other languages may send a problem with
 * a `kind`, or just a status with any text.
 */
export function parseFailure(status: number, body: string): CallFailure {
  const { kind, detail = body } = parseProblem(body) ?? {}
  if (typeof kind === 'string' && Object.hasOwn(STATUS, kind))
    return { kind: kind as CallErrorKind, detail }
  return {
    kind: KIND_OF_STATUS[status] ?? 'failed',
    detail: detail || `it responded with ${status}`,
  }
}

const KIND_OF_STATUS: Readonly<Record<number, CallErrorKind>> = {
  400: 'refused-input',
  403: 'forbidden',
  404: 'unknown',
  405: 'unknown',
  413: 'refused-input',
  415: 'refused-input',
  422: 'refused-input',
  504: 'timeout',
}

function parseProblem(
  body: string,
): { readonly kind: unknown; readonly detail: string | undefined } | undefined {
  try {
    const { kind, detail, message } = JSON.parse(body)
    return { kind, detail: [detail, message].find((text) => typeof text === 'string') }
  } catch {
    return undefined
  }
}
