import { setTimeout as sleep } from 'node:timers/promises'
import { checkCacheUpgrade } from '../../../api-types/cache-upgrade.ts'
import {
  installService,
  listServices,
  type Service,
  upgradeService,
} from '../../../api-types/services.ts'
import { err, ok } from '../../../base/result.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { withErrors } from '../../../platform/services/outage-errors.driver.ts'
import { fromPlatform } from '../platform-refusal.ts'
import { type Route, route } from '../route.ts'

/** A hung service must not block its own upgrade. */
const CALL_TIMEOUT_MS = 15_000

export function serviceRoutes(platform: Platform): Route[] {
  const { services, statusReports, logs } = platform
  return [
    route(listServices, async () => {
      const listed = await services.list()
      if (!listed.ok) return fromPlatform(listed)
      const explain = (service: Service) => withErrors(service, statusReports.reports, logs)
      const explained = await Promise.all(listed.value.map(explain))
      return ok({ services: explained, installable: await services.installable(listed.value) })
    }),

    route(installService, async ({ body }) => fromPlatform(await services.install(body.name))),

    route(upgradeService, async ({ params: { name }, body }) => {
      const { records } = platform.state
      const { current, next = current } = records.services.get(name)?.record ?? {}
      const change = { service: name, from: next?.version ?? '', to: body.version }
      const call = (method: string) =>
        Promise.race([
          platform.callService(name, method, {}),
          sleep(CALL_TIMEOUT_MS, undefined, { ref: false }),
        ])
      const refusal =
        !body.stopEviction && (await checkCacheUpgrade(change, records.blueprints, call))
      if (refusal) return fromPlatform(err({ kind: 'conflict', ...refusal }))
      return fromPlatform(await services.change(name, body.version, body.pin))
    }),
  ]
}
