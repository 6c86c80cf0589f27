/** What the status and the headers of an upstream's answer mean. */
import type { RemoteAnswer } from '../../slice/index.ts'

export const ABSENT: ReadonlySet<number> = new Set([404, 410])

/** A refused password, a ban, or a missing file: S3 answers 403 for one, and JitPack 401. */
export const DENIED: ReadonlySet<number> = new Set([401, 403])

/** By an HTTP proxy on the way, or for legal reasons. */
export const WITHHELD: ReadonlySet<number> = new Set([407, 451])

/** RFC 5842, 7.2. */
export const LOOPED = 508

/** GitHub and Cloudflare limit requests with 403, and say so in a header. */
export function isRateLimit({ status, headers }: RemoteAnswer): boolean {
  if (status !== 403) return status === 429
  const remaining = headers['x-ratelimit-remaining'] ?? headers['ratelimit-remaining']
  return remaining === '0' || 'retry-after' in headers || 'cf-mitigated' in headers
}

/** `Retry-After` contains seconds or a date. */
export function retryAfterMsOf({ headers }: RemoteAnswer, nowMs: number): number | undefined {
  const wanted = headers['retry-after']
  if (wanted === undefined) return undefined
  const ms = /^\d+$/.test(wanted) ? Number(wanted) * 1_000 : Date.parse(wanted) - nowMs
  return Number.isNaN(ms) ? undefined : Math.max(0, ms)
}
