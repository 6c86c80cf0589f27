import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { getBlueprintLog, type LogLine } from '../../../api-types/blueprints.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import type { Principal } from '../../../slice/index.ts'
import type { Authenticator } from '../../access/authenticator.ts'
import { isAllowed } from '../../access/rights.ts'
import { closeWhenUnauthorized } from '../../http/credentials.ts'
import { HEARTBEAT_MS, JSON_LINES_HEADERS, jsonLine } from '../../http/json.ts'
import { type ApiRefusal, notFound } from '../api-refusal.ts'
import { platformRefusal } from '../platform-refusal.ts'
import { type Route, rawRoute } from '../route.ts'
import { unknownBlueprint } from '../viewers.ts'

const LINES_DEFAULT = 100

/** Line limit of a response, since the lines are sorted in memory. */
const LINES_MAX = 10_000

export function logRoutes(platform: Platform, authenticator: Authenticator): Route[] {
  return [
    rawRoute(getBlueprintLog, async ({ params: { name }, query, exchange }) => {
      const { request, response, principal } = exchange
      // The processes of a service log under its name, as those of a blueprint do.
      const isAdministrator = principal.may('administer')
      const logs = isAdministrator ? platform.logs : platform.logs.withoutServices()
      const { services, blueprints } = platform.state.records
      if (!isAdministrator && services.has(name) && !blueprints.has(name)) {
        const detail = `${name} is the name of a service, whose logs require an administrator`
        return platformRefusal({ kind: 'forbidden', detail })
      }
      const owner = [name, query.slice, query.instance].filter(Boolean).join('.')
      const { sinceMs } = query
      const count = lineCount(query.lines, sinceMs)
      const gathered = query.follow ? undefined : await logs.gather(owner, count, sinceMs)
      const lines = gathered?.lines ?? []
      // A deleted blueprint can still have logs, so its existence matters only if there are none.
      const hasLogs = lines.length > 0 || (await logs.last(owner, 1)).length > 0
      const refusal = hasLogs ? undefined : checkExists(platform, principal, name, query.slice)
      if (refusal !== undefined) return refusal
      response.writeHead(200, JSON_LINES_HEADERS)
      if (query.follow && request.method !== 'HEAD') {
        closeWhenUnauthorized(authenticator, exchange, (current) =>
          isAllowed(current, isAdministrator ? 'administer' : 'view', { name }),
        )
        await follow(response, platform, (signal) => logs.follow(owner, count, signal, sinceMs))
      }
      response.end([...lines, ...(gathered?.notices ?? [])].map(jsonLine).join(''))
      return undefined
    }),
  ]
}

/** Returns how many lines to send. With `sinceMs`, the default is as many as a response allows. */
function lineCount(requested: string | undefined, sinceMs: number | undefined): number {
  if (requested === undefined) return sinceMs === undefined ? LINES_DEFAULT : LINES_MAX
  const count = Number(requested) || 0
  return Math.max(0, Math.min(count, LINES_MAX))
}

function checkExists(
  platform: Platform,
  principal: Principal,
  name: string,
  slice?: string,
): ApiRefusal | undefined {
  const found = platform.statuses().find((status) => status.name === name)
  if (found === undefined) return unknownBlueprint(platform, name, principal)
  const names = found.slices.map((each) => each.name)
  if (slice === undefined || names.includes(slice)) return undefined
  return notFound(
    `${name} has no slice '${slice}'. Available slices: ${names.join(', ') || 'none'}.`,
  )
}

/** Sends lines until the client disconnects or the node stops. */
async function follow(
  response: ServerResponse,
  platform: Platform,
  read: (signal: AbortSignal) => AsyncIterable<LogLine>,
) {
  if (response.destroyed) return
  const disconnected = new AbortController()
  response.on('close', () => disconnected.abort())
  const signal = AbortSignal.any([disconnected.signal, platform.stopping])
  response.flushHeaders()
  using _heartbeat = setInterval(() => response.write('\n'), HEARTBEAT_MS)
  for await (const line of read(signal)) {
    if (signal.aborted) break
    const hasCapacity = response.write(jsonLine(line))
    if (!hasCapacity) await once(response, 'drain', { signal }).catch(() => {})
  }
}
