import { setTimeout as sleep } from 'node:timers/promises'
import type { PlatformCalls } from '../../platform/calls/calls.driver.ts'
import { cacheServiceConfig, serviceOwner, usesCaches } from '../../platform/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
import type { TokenStore } from '../access/token-store.ts'
import { sendJson } from '../http/json.ts'
import { RETRY_SOON } from '../http/refusal.ts'
import { type ApiRefusal, methodNotAllowed, notFound } from './api-refusal.ts'
import { decodedKey } from './client-write.ts'

export type CacheParts = {
  readonly platform: Platform
  readonly calls: PlatformCalls
  readonly tokens: TokenStore
}

/**
 * The caches for administrators: `GET /api/v1/caches`, `GET` and `DELETE /api/v1/caches/<name>`. The service itself asks for
 * `/api/v1/caches` too, and gets what it has to know.
 */
export async function serveCaches(
  exchange: Exchange,
  path: string,
  parts: CacheParts,
): Promise<ApiRefusal | undefined> {
  const { request, response, principal } = exchange
  const [encoded = '', query = ''] = path.replace(/^\//, '').split('?')
  if (principal.instanceOf === serviceOwner('caching')) {
    return tell(exchange, new URLSearchParams(query), parts)
  }
  if (!principal.may('administer')) return challengeOf(principal)
  const name = decodedKey(encoded)
  if (!name.ok) return name.error
  const method = METHODS[`${request.method} ${name.value === '' ? 'all' : 'one'}`]
  if (method === undefined) return methodNotAllowed(name.value === '' ? 'GET' : 'GET, DELETE')
  const { records } = parts.platform.state
  if (![...records.blueprints.values()].some(({ record }) => usesCaches(record.desired))) {
    const detail = 'there are no caches, because no blueprint requires "caching"'
    return { problem: { status: 404, title: 'Not found', detail, next: HOW_TO_REQUIRE } }
  }
  const { key } = cacheServiceConfig(records, [])
  const body = JSON.stringify({ key, name: name.value })
  const outcome = await parts.calls.ask(principal, `caching/${method}`, body, ANSWER_MS)
  if (!outcome.ok) {
    const { kind, detail } = outcome.error
    if (kind === 'refused-input') return notFound(detail)
    return { problem: { status: 503, title: 'Unavailable', detail, kind }, headers: RETRY_SOON }
  }
  sendJson(response, 200, JSON.parse(`${outcome.value}`))
  return undefined
}

const METHODS: Readonly<Record<string, string>> = {
  'GET all': 'list',
  'GET one': 'stats',
  'DELETE one': 'clear',
}
const ANSWER_MS = 10_000
const HOW_TO_REQUIRE =
  'Run aether infra install caching, and apply a blueprint with requires = ["caching"].'

/** Answers when there is something new, or after a while. */
async function tell(
  { response }: Exchange,
  asked: URLSearchParams,
  { platform, tokens }: CacheParts,
): Promise<undefined> {
  const report = asked.get('report')
  if (report !== null) platform.caches.told(JSON.parse(report))
  const look = () =>
    cacheServiceConfig(
      platform.state.records,
      tokens.permanent
        .filter(({ role }) => role === 'admin' || role === 'release')
        .map(({ sha256, name, blueprint }) => ({ digest: sha256, name, blueprint })),
      platform.caches.view(),
    )
  const endMs = performance.now() + WAIT_MS
  while (look().version === asked.get('after') && performance.now() < endMs) {
    if (response.destroyed || platform.stopping.aborted) break
    await sleep(POLL_INTERVAL_MS)
  }
  sendJson(response, 200, look())
}

const WAIT_MS = 25_000
const POLL_INTERVAL_MS = 100
