import { installService, listServices, upgradeService } from '../../../api-types/services.ts'
import { ok } from '../../../base/result.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { fromPlatform } from '../platform-refusal.ts'
import { type Route, route } from '../route.ts'

export function serviceRoutes({ services }: Platform): Route[] {
  return [
    route(listServices, async () => {
      const listed = await services.list()
      if (!listed.ok) return fromPlatform(listed)
      return ok({ services: listed.value, installable: await services.installable(listed.value) })
    }),

    route(installService, async ({ body }) => fromPlatform(await services.install(body.name))),

    route(upgradeService, async ({ params, body }) =>
      fromPlatform(await services.change(params.name, body.version)),
    ),
  ]
}
