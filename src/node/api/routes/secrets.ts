import { deleteSecret, listSecrets, setSecret } from '../../../api-types/secrets.ts'
import { ok } from '../../../base/result.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { fromPlatform } from '../platform-refusal.ts'
import { readBytes } from '../request.ts'
import { type Route, route } from '../route.ts'

/** Size limit of a secret, enough for a certificate with its private key. */
const SECRET_BYTES_MAX = 32 * 1_024

export function secretRoutes({ secrets }: Platform): Route[] {
  return [
    route(listSecrets, () => ok({ secrets: secrets.list() })),

    route(setSecret, async ({ params, exchange }) => {
      const body = await readBytes(exchange, SECRET_BYTES_MAX)
      if (!body.ok) return body
      return fromPlatform(await secrets.set(params.name, body.value))
    }),

    route(deleteSecret, async ({ params }) => fromPlatform(await secrets.remove(params.name))),
  ]
}
