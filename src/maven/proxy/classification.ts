/** Classifies the responses of upstreams. */
import { hasCredentials } from '../../api-types/repository-settings.ts'
import type { RemoteResponse } from '../../slice/index.ts'
import type { ProxyRepository } from '../repositories/repository.ts'

export { hasCredentials }

export type Classification = 'found' | 'not-found' | 'denied' | 'rate-limited' | 'failed'

export type ResponseHead = Pick<RemoteResponse, 'status' | 'headers' | 'redirectedTo'> & {
  /** The upstream's error message, as plain text. */
  readonly explanation?: string | undefined
}

/**
 * Result of requesting files that the upstream has served before. It is `unknown` if there is no
 * such file, or if the responses are inconclusive.
 */
export type ProbeOutcome = 'serves' | 'refuses' | 'fails' | 'unknown'

type Login = Pick<ProxyRepository, 'username' | 'bearer' | 'header'>

export type ResponseContext = {
  readonly proxy: Login & Pick<ProxyRepository, 'notFoundStatuses'>
  /** The request path. */
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  /** Result of the probe after a 401 or 403, once it has run. */
  readonly knownFile?: ProbeOutcome
  /** The status that the upstream returns for a path that cannot exist. */
  readonly missingStatus?: number | undefined
}

/** Azure Artifacts sends its sign-in page with this status. */
export const SIGN_IN_PAGE = 203

/**
 * Version policy messages in Artifactory's 409 and Nexus's 400. Both statuses have other causes.
 */
const VERSION_POLICY = /snapshot.release handling policy|repository version policy/i

/**
 * Classifies a response. The result is `not-found` only with evidence that the file is missing, or
 * for a status in the proxy's `notFoundStatuses`.
 */
export function classify(response: ResponseHead, context: ResponseContext): Classification {
  const { path, headers = {} } = context
  // Web servers redirect a directory name to the directory's listing.
  if (response.redirectedTo?.endsWith(`/${path}/`)) return 'not-found'
  if (isRateLimit(response)) return 'rate-limited'
  switch (response.status) {
    case 200:
      return 'found'
    case 206:
      return 'range' in headers ? 'found' : 'failed'
    case 304: {
      const isConditional = 'if-none-match' in headers || 'if-modified-since' in headers
      return isConditional ? 'found' : 'failed'
    }
    case 404:
    case 410:
      return 'not-found'
    case 400:
    case 409:
      return VERSION_POLICY.test(response.explanation ?? '') ? 'not-found' : 'failed'
    case 401:
    case 403:
      return isAmbiguous(response) ? classifyAmbiguous(response.status, context) : 'denied'
    case SIGN_IN_PAGE:
    case 407:
    case 451:
      return 'denied'
    default:
      return 'failed'
  }
}

function classifyAmbiguous(status: number, context: ResponseContext): Classification {
  const { proxy, knownFile, missingStatus } = context
  const isAnonymous = !hasCredentials(proxy)
  if (knownFile === 'fails') return 'failed'
  if (proxy.notFoundStatuses?.includes(status)) {
    // The setting must not turn an expired password into "not found".
    const mayBeMissing = isAnonymous || knownFile === 'serves' || knownFile === 'unknown'
    return mayBeMissing ? 'not-found' : 'denied'
  }
  if (!isAnonymous) return 'denied'
  // A 403 even for a known file indicates a ban, which further requests would prolong.
  if (knownFile === 'refuses' && status === 403) return 'rate-limited'
  return knownFile === 'serves' && missingStatus === status ? 'not-found' : 'denied'
}

/** Reports whether a denial may mean a missing file: S3 returns 403 for that, and JitPack 401. */
export function isAmbiguous(response: ResponseHead): boolean {
  const { status, headers } = response
  if (status !== 401 && status !== 403) return false
  return !('retry-after' in headers) && !isFromHttpProxy(response)
}

export function rejectsPassword({ status }: ResponseHead): boolean {
  return status === 401 || status === SIGN_IN_PAGE
}

export function isFromHttpProxy({ status, headers }: ResponseHead): boolean {
  return status === 407 || 'x-squid-error' in headers
}

/** The HTTP status Loop Detected (RFC 5842 §7.2). */
export const LOOP_DETECTED = 508

/** Reports whether the status indicates a server outage, and not an error in this request alone. */
export function isOutage({ status }: ResponseHead): boolean {
  return status === 408 || (status >= 500 && status !== LOOP_DETECTED)
}

/**
 * Reports whether a group may skip this upstream when it fails: it must be online and have no
 * credentials. An upstream with credentials may have private artifacts, which no other upstream may
 * replace.
 */
export function isSkippable(proxy: Login & Pick<ProxyRepository, 'offline'>): boolean {
  return !proxy.offline && !hasCredentials(proxy)
}

/**
 * Reports whether the response lets a group try its next member. A 403 never does, whatever its
 * headers, because it may come from a firewall.
 */
export function allowsSkipping(response: ResponseHead): boolean {
  return response.status === 429 || isOutage(response)
}

/** Reports whether the response is a rate limit. GitHub and Cloudflare use 403 with a header. */
export function isRateLimit({ status, headers }: ResponseHead): boolean {
  if (status !== 403) return status === 429
  const remaining = headers['x-ratelimit-remaining'] ?? headers['ratelimit-remaining']
  return remaining === '0' || 'retry-after' in headers || 'cf-mitigated' in headers
}

/** Returns the delay in `Retry-After`, which contains seconds or a date. */
export function retryAfterMsOf({ headers }: ResponseHead, nowMs: number): number | undefined {
  const retryAfter = headers['retry-after']
  if (retryAfter === undefined) return undefined
  const ms = /^\d+$/.test(retryAfter) ? Number(retryAfter) * 1_000 : Date.parse(retryAfter) - nowMs
  return Number.isNaN(ms) ? undefined : Math.max(0, ms)
}
