/** Builds the errors for a failing upstream, including the command that fixes the cause. */

import { shellWord } from '../../base/shell-word.ts'
import { showUpstreamUrl } from '../../base/upstream-url.ts'
import type { RemoteCause, RemoteFailure } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import {
  allowsSkipping,
  hasCredentials,
  isFromHttpProxy,
  isSkippable,
  type ResponseHead,
  rejectsPassword,
  SIGN_IN_PAGE,
} from './classification.ts'

const RETRY_AFTER_S_MIN = 5

/**
 * The longest pause that clients are told to wait for. Maven and sbt obey `Retry-After` several
 * times for each file, so during a longer pause they get the minimum, and fail soon.
 */
const RETRY_AFTER_S_MAX = 60

/**
 * A failed attempt. `reason` is a clause and `remedy` a full sentence, both written by this server.
 * `explanation` is the upstream's own message.
 */
export type Failure = {
  readonly reason: string
  readonly cause?: RemoteCause | undefined
  readonly explanation?: string | undefined
  readonly remedy?: string | undefined
  /**
   * Whether a group may skip the upstream: true for a connection error, timeout, 5xx or 429, and
   * for an empty response or a web page instead of the file.
   */
  readonly maySkip?: boolean | undefined
}

/** A failure caused by the upstream. `isSilent`: the response was missing or incomplete. */
export type UpstreamFault = Failure & { readonly by: 'upstream'; readonly isSilent: boolean }

export function failureOf(response: ResponseHead): Failure {
  const { status, explanation } = response
  const maySkip = allowsSkipping(response)
  const cause = causeOfResponse(response)
  if (isFromHttpProxy(response)) {
    return { reason: `the HTTP proxy answers ${status}`, cause, explanation, maySkip }
  }
  const page = status === SIGN_IN_PAGE ? ', a sign-in page that requires a password' : ''
  return { reason: `it answers ${status}${page}`, cause, explanation, maySkip }
}

/**
 * Returns `denied` if the HTTP proxy rejected the request, `password` if the upstream denied
 * access, and otherwise undefined.
 */
export function causeOfResponse(response: ResponseHead): RemoteCause | undefined {
  const { status } = response
  if (status === 407 || (status === 403 && isFromHttpProxy(response))) return 'denied'
  return [401, 403, SIGN_IN_PAGE].includes(status) ? 'password' : undefined
}

/** Describes a request that got no response. */
export function failureWithoutResponse(
  { name }: ProxyRepository,
  { reason, cause }: Pick<RemoteFailure, 'reason' | 'cause'>,
): Failure {
  const command = `aether repo set ${shellWord(name)} --timeout-seconds <seconds>`
  const remedy = `If the upstream needs more time, raise timeout_seconds: ${command}`
  return { reason, cause, maySkip: cause !== 'denied', ...(cause === 'slow' && { remedy }) }
}

/** Builds the error after the last attempt. The upstream gets no requests for `pauseMs`. */
export function unavailable(proxy: ProxyRepository, failure: Failure, pauseMs = 0): Refusal {
  const { reason, explanation, remedy = 'Try again.' } = failure
  const problem = `'${proxy.name}' cannot fetch this file from ${showUpstreamUrl(proxy.url)} (${reason}).`
  const pauseS = Math.max(RETRY_AFTER_S_MIN, Math.ceil(pauseMs / 1_000))
  return {
    ...withExplanation(refusal('unavailable', problem), proxy, explanation, [remedy]),
    retryAfterS: pauseS > RETRY_AFTER_S_MAX ? RETRY_AFTER_S_MIN : pauseS,
    ...(failure.maySkip && { isUpstreamDown: true }),
    ...(failure.maySkip && isSkippable(proxy) && { maySkip: true }),
  }
}

/**
 * Builds the error for a denial, which a retry would not change. `missingStatus` is the upstream's
 * status for missing files, if it is known.
 */
export function withheld(
  proxy: ProxyRepository,
  response: ResponseHead,
  missingStatus: number | undefined,
): Refusal {
  const problem = `${showUpstreamUrl(proxy.url)} denied access to this file when the proxy '${proxy.name}' requested it (${response.status}).`
  const advice = adviceOn(proxy, response, missingStatus)
  return {
    ...withExplanation(refusal('withheld', problem), proxy, response.explanation, advice),
    ...(rejectsPassword(response) && { isUpstreamDown: true }),
  }
}

/**
 * Adds the upstream's message and the advice to an error. The message is left out if the proxy has
 * credentials, because it may contain them or the account name, and would reach build logs.
 */
function withExplanation(
  { kind, detail }: Refusal,
  proxy: ProxyRepository,
  explanation: string | undefined,
  advice: readonly string[],
): Refusal {
  if (explanation === undefined) return { kind, detail: [detail, ...advice].join(' ') }
  if (hasCredentials(proxy)) {
    const hint = 'Administrators can see the upstream message with "aether repo status".'
    return { kind, detail: [detail, hint, ...advice].join(' ') }
  }
  return {
    kind,
    detail: [detail, `Upstream message: "${explanation}".`, ...advice].join(' '),
    summary: `the upstream of '${proxy.name}' says: ${explanation}`,
  }
}

/**
 * Suggests the `versions` setting after a 400 or 409, which may come from a version policy whose
 * message `classify` does not recognize.
 */
export function versionsRemedy(proxy: ProxyRepository, status: number): string | undefined {
  if (proxy.versions !== 'any' || (status !== 400 && status !== 409)) return undefined
  const command = `aether repo set ${shellWord(proxy.name)} --versions <release or snapshot>`
  return `If the upstream has only releases or only SNAPSHOTs: ${command}`
}

export function notFoundRemedy(proxy: ProxyRepository, status: number): string {
  const statuses = [...(proxy.notFoundStatuses ?? []), status].join(',')
  const command = `aether repo set ${shellWord(proxy.name)} --not-found-statuses ${shellWord(statuses)}`
  return `If the upstream returns this status for missing files: ${command}`
}

function adviceOn(
  proxy: ProxyRepository,
  response: ResponseHead,
  missingStatus: number | undefined,
): readonly string[] {
  const { status } = response
  if (status === 407) return ['The HTTP proxy requires a user name and password.']
  if (isFromHttpProxy(response)) return ['The HTTP proxy rejected the request.']
  if (status === 451) return []
  const { name, username, notFoundStatuses = [] } = proxy
  const credential = username === undefined ? 'its token' : `the password of ${username}`
  const advice = hasCredentials(proxy)
    ? `Check ${credential}.`
    : `If the upstream requires a password: aether repo set ${shellWord(name)} --username <name> --password.`
  if (status === SIGN_IN_PAGE || notFoundStatuses.includes(status)) return [advice]
  const blockHint =
    status === 403 ? ['If other downloads work, the upstream may be blocking this file.'] : []
  // The upstream uses another status for missing files, so `--not-found-statuses` would only turn a
  // blocked file into a 404.
  if (missingStatus !== undefined && missingStatus !== status) return [advice, ...blockHint]
  return [advice, ...blockHint, notFoundRemedy(proxy, status)]
}
