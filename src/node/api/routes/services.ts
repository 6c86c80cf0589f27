import {
  installService,
  listServices,
  type Service,
  upgradeService,
} from '../../../api-types/services.ts'
import { ok } from '../../../base/result.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { withErrors } from '../../../platform/services/outage-errors.driver.ts'
import { fromPlatform } from '../platform-refusal.ts'
import { type Route, route } from '../route.ts'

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

    route(upgradeService, async ({ params: { name }, body }) =>
      fromPlatform(await services.change(name, body.version, body.pin)),
    ),
  ]
}
