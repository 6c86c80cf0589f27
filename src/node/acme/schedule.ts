/** Decides when each host's certificate is ordered. Does no I/O. */
import { backOffMs } from '../../base/back-off.ts'
import { DAY_MS, HOUR_MS } from '../../base/duration.ts'
import { isLetsEncrypt } from './lets-encrypt.ts'
import type { Failure, HostRecord, IssuedCertificate, Progress } from './records.ts'

const MINUTE_MS = 60_000

/** Time limit of an attempt. A validation takes seconds, or a minute if the host is unreachable. */
export const ATTEMPT_TIMEOUT_MS = 5 * MINUTE_MS

const BACK_OFFS = {
  // Let's Encrypt allows five failed validations of a host in every hour. This makes three in the
  // first hour, and seven on the first day.
  refused: { firstMs: 15 * MINUTE_MS, maxMs: DAY_MS },
  unavailable: { firstMs: MINUTE_MS, maxMs: HOUR_MS },
}

/**
 * The time from one attempt to the next when clients ask for the host. After the first failure
 * there is none, which makes at most five attempts in the first hour. Let's Encrypt blocks a host
 * after 1,152 consecutive failures, and forgives one a day, so these retries end long before.
 */
const ON_DEMAND = { firstMs: 5 * MINUTE_MS, maxMs: HOUR_MS, failuresMax: 200 }

/** A valid certificate limits the back-off to this share of its lifetime: eight retries fit. */
const BACK_OFF_SHARE_MAX = 1 / 24

/** Limit of a `Retry-After`. The longest rate limits of Let's Encrypt last a week. */
const RETRY_AFTER_MS_MAX = 7 * DAY_MS

/** A stored time that is further ahead comes from a wrong clock, and must not delay a renewal. */
const CLOCK_AHEAD_MS_MAX = HOUR_MS

/** Failures after which an order is given up, if the authority still misses a part of it. */
const MISSING_FAILURES_MAX = 3

/**
 * Let's Encrypt allows an account 300 orders in three hours. First attempts get 100 of them, and
 * the spacing gives retries 60, so that failing hosts never use up the share of the others.
 */
const FIRST_ATTEMPTS = { countMax: 100, windowMs: 3 * HOUR_MS }
const RETRY_SPACING_MS = 3 * MINUTE_MS

function renewalMs({ receivedMs, untilMs }: IssuedCertificate): number {
  return Math.round(untilMs - (untilMs - receivedMs) / 3)
}

/** Returns the time by which several attempts to renew have failed. */
export function overdueMs({ receivedMs, untilMs }: IssuedCertificate): number {
  return untilMs - (untilMs - receivedMs) / 4
}

/** Returns the attempts at `directory`. Those at a previous authority no longer matter. */
export function progressAt(directory: string, record?: HostRecord): Progress | undefined {
  return record?.progress?.directory === directory ? record.progress : undefined
}

export type OrderQueue = {
  readonly directory: string
  /** The hosts that need a certificate of the authority, except those that this node is ordering. */
  readonly hosts: readonly string[]
  readonly records: ReadonlyMap<string, HostRecord>
  /** The other nodes that are up. */
  readonly peers: readonly string[]
  readonly nowMs: number
}

/** Returns the host for which to make an attempt now, if there is one. */
export function nextHost(queue: OrderQueue): string | undefined {
  const { directory, hosts, records, peers, nowMs } = queue
  const all = [...records.values()]
  const recent = all.filter(({ orderedMs }) => {
    return nowMs - orderedMs < FIRST_ATTEMPTS.windowMs && orderedMs - nowMs <= CLOCK_AHEAD_MS_MAX
  })
  const mayBegin = !isLetsEncrypt(directory) || recent.length < FIRST_ATTEMPTS.countMax
  const mayRetry = all.every((record) => !isRecentRetry(progressAt(directory, record), nowMs))
  const isDue = (record: HostRecord | undefined) => {
    const progress = progressAt(directory, record)
    if (isFromWrongClock(progress, nowMs)) return true
    const { claim, failure, startedMs = 0 } = progress ?? {}
    if (claim !== undefined) {
      return !peers.includes(claim.node) || nowMs - startedMs > ATTEMPT_TIMEOUT_MS + MINUTE_MS
    }
    if (failure !== undefined) {
      if (nowMs < failure.retryMs) return false
      if (failure.kind === 'refused') return mayRetry
      return mayBegin || recent.includes(record as HostRecord)
    }
    return mayBegin && nowMs >= firstAttemptMs(directory, record)
  }
  const failuresOf = (host: string) => progressAt(directory, records.get(host))?.failure?.count ?? 0
  const expiryOf = (host: string) => records.get(host)?.certificate?.untilMs ?? Number.MAX_VALUE
  return hosts
    .filter((host) => isDue(records.get(host)))
    .sort((a, b) => failuresOf(a) - failuresOf(b) || expiryOf(a) - expiryOf(b))[0]
}

export function isFromWrongClock(progress: Progress | undefined, nowMs: number): boolean {
  const { startedMs = 0, failure } = progress ?? {}
  const earliestFailureMs = (failure?.retryMs ?? 0) - RETRY_AFTER_MS_MAX
  return Math.max(startedMs, earliestFailureMs) - nowMs > CLOCK_AHEAD_MS_MAX
}

/** Returns when a host's next certificate is due. That of another authority is replaced at once. */
export function firstAttemptMs(directory: string, record: HostRecord | undefined): number {
  const certificate = record?.certificate
  if (certificate?.directory !== directory || certificate.isRenewalRequested) return 0
  return renewalMs(certificate)
}

/** Reports whether a refused order was just retried, and has not succeeded. */
function isRecentRetry(progress: Progress | undefined, nowMs: number): boolean {
  if (progress?.failure?.kind !== 'refused') return false
  const isRetry = progress.claim !== undefined || progress.failure.count > 1
  return isRetry && Math.abs(nowMs - progress.startedMs) < RETRY_SPACING_MS
}

export type ClaimedRecord = HostRecord & { readonly progress: Progress }

/** Returns the record with which `node` begins an attempt, or continues an interrupted one. */
export function withClaim(
  record: HostRecord | undefined,
  { directory, node, nowMs }: { directory: string; node: string; nowMs: number },
): ClaimedRecord {
  const previous = progressAt(directory, record)
  const interruptions = previous?.claim === undefined ? 0 : previous.claim.interruptions + 1
  const isFirst = record === undefined || previous?.failure?.kind !== 'refused'
  const failure = isFromWrongClock(previous, nowMs) ? undefined : previous?.failure
  const claim = { node, interruptions }
  return {
    certificate: record?.certificate,
    orderedMs: isFirst ? nowMs : record.orderedMs,
    progress: { ...previous, directory, startedMs: nowMs, claim, failure },
  }
}

export type AttemptFailure = Pick<Failure, 'kind' | 'reason'> & {
  /** The status of the authority's response. */
  readonly status?: number | undefined
  readonly retryAfterMs?: number | undefined
}

/** Returns the record after a failed attempt. The certificate stays as it is. */
export function withFailure(
  record: ClaimedRecord,
  { kind, reason, status, retryAfterMs }: AttemptFailure,
  nowMs: number,
): ClaimedRecord {
  const { certificate, progress } = record
  const count = (progress.failure?.count ?? 0) + 1
  const backOff = BACK_OFFS[kind]
  let delayMs = backOffMs(backOff, count)
  if (certificate !== undefined && certificate.untilMs > nowMs) {
    const shareMs = Math.round((certificate.untilMs - certificate.receivedMs) * BACK_OFF_SHARE_MAX)
    delayMs = Math.min(delayMs, Math.max(shareMs, 2 * backOff.firstMs))
  }
  const notBeforeMs = retryAfterMs ? nowMs + Math.min(retryAfterMs, RETRY_AFTER_MS_MAX) : undefined
  const retryMs = Math.max(nowMs + delayMs, notBeforeMs ?? 0)
  const failure = { kind, reason, count, retryMs, notBeforeMs }
  const isLost = status === 404 && count >= MISSING_FAILURES_MAX
  const order = kind === 'refused' || isLost ? undefined : progress.order
  return { ...record, progress: { ...progress, claim: undefined, order, failure } }
}

/** Ends a host's back-off, unless the authority has asked for it. Undefined if nothing changes. */
export function withoutBackOff(record: HostRecord, nowMs: number): HostRecord | undefined {
  const { progress } = record
  if (progress?.failure === undefined || progress.claim !== undefined) return undefined
  if (nowMs < (progress.failure.notBeforeMs ?? 0)) return undefined
  return { ...record, progress: { ...progress, failure: undefined } }
}

/**
 * Shortens the back-off of a host that a client has asked for, since its name may have just been
 * pointed at this server. Undefined if nothing changes.
 */
export function withDemand(record: HostRecord): HostRecord | undefined {
  const { progress } = record
  const failure = progress?.claim === undefined ? progress?.failure : undefined
  if (!progress || failure?.kind !== 'refused' || failure.count > ON_DEMAND.failuresMax) {
    return undefined
  }
  const delayMs = failure.count === 1 ? 0 : backOffMs(ON_DEMAND, failure.count - 1)
  const retryMs = Math.max(progress.startedMs + delayMs, failure.notBeforeMs ?? 0)
  if (retryMs >= failure.retryMs) return undefined
  return { ...record, progress: { ...progress, failure: { ...failure, retryMs } } }
}

/** Makes a host's next attempt due, although its certificate may be new. */
export function withRenewalRequest(record: HostRecord, nowMs: number): HostRecord {
  const certificate = record.certificate && {
    ...record.certificate,
    isRenewalRequested: true as const,
  }
  return { ...(withoutBackOff(record, nowMs) ?? record), certificate }
}

/**
 * Reports whether the record of a host that no blueprint names can be deleted. Until then, a host
 * that returns finds its certificate and its back-off.
 */
export function isObsolete({ certificate, progress }: HostRecord, reachedMs: number): boolean {
  const times = [certificate?.untilMs, progress?.startedMs, progress?.failure?.retryMs]
  return times.every((timeMs) => timeMs === undefined || timeMs + DAY_MS < reachedMs)
}
