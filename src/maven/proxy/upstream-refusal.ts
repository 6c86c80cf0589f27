/** The refusals for a failing upstream, with the command that mends it. */

import { shellWord } from '../../base/shell-word.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { DENIED } from './upstream-status.ts'

/** The `Retry-After` for clients. With a long one they would fail at once. */
const RETRY_AFTER_S = 5
const RETRY_AFTER_S_MAX = 60

/** A failed attempt. `restMs` is the pause that the upstream wants; `remedy` is a sentence. */
export type Retry = { readonly reason: string; readonly restMs?: number; readonly remedy?: string }

/** The refusal after the last attempt has failed. */
export function unavailable(
  { name, url }: ProxyRepository,
  { reason, restMs = 0, remedy = 'Try again.' }: Retry,
): Refusal {
  const detail = `'${name}' cannot get this file: ${url} fails (${reason}). ${remedy}`
  const retryAfterS = Math.max(RETRY_AFTER_S, Math.ceil(restMs / 1_000))
  return {
    ...refusal('unavailable', detail),
    retryAfterS: Math.min(retryAfterS, RETRY_AFTER_S_MAX),
  }
}

/** For a status that another attempt would not change. */
export function withheld(proxy: ProxyRepository, status: number): Refusal {
  const detail = `${proxy.url} refuses '${proxy.name}' this file (${status}).`
  return refusal('withheld', [detail, ...adviceOn(proxy, status)].join(' '))
}

export function notFoundRemedy(proxy: ProxyRepository, status: number): string {
  const statuses = [...(proxy.notFoundStatuses ?? []), status].join(',')
  const command = `aether repo set ${shellWord(proxy.name)} --not-found-statuses ${shellWord(statuses)}`
  return `If that is its answer for missing files: ${command}`
}

export function hasCredentials({ username, bearer, header }: ProxyRepository): boolean {
  return username !== undefined || bearer === true || header !== undefined
}

function adviceOn(proxy: ProxyRepository, status: number): readonly string[] {
  if (status === 407) return ['The HTTP proxy on the way wants a user and a password.']
  if (!DENIED.has(status)) return []
  const { name, username, notFoundStatuses = [] } = proxy
  const advice = hasCredentials(proxy)
    ? `Check ${username === undefined ? 'its token' : `the password of ${username}`}.`
    : `If it wants a password: aether repo set ${shellWord(name)} --username <name> --password.`
  if (notFoundStatuses.includes(status)) return [advice]
  const block = status === 403 ? ['If other files arrive, this one may be blocked there.'] : []
  return [advice, ...block, notFoundRemedy(proxy, status)]
}
