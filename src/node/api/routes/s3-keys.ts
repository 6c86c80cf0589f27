import { retireS3Key, rotateS3Key } from '../../../api-types/s3-keys.ts'
import { err } from '../../../base/result.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { conflict } from '../api-refusal.ts'
import { fromPlatform } from '../platform-refusal.ts'
import { type Route, route } from '../route.ts'

/** Name of the service that implements the S3 protocol. */
export const FILES = 'files'

/** Released versions of `FILES` that accept only one secret per blueprint. */
const SINGLE_SECRET_VERSIONS = /^0\.[1-3]\./

export function s3KeyRoutes({ clientKeys, state }: Platform): Route[] {
  return [
    route(rotateS3Key, async ({ params }) => {
      const { current, next } = state.records.services.get(FILES)?.record ?? {}
      const outdated = [current, next].find((release) =>
        SINGLE_SECRET_VERSIONS.test(release?.version ?? ''),
      )
      if (outdated === undefined) return fromPlatform(await clientKeys.rotate(FILES, params.name))
      const detail =
        `${FILES} ${outdated.version} is too old for key rotation. ` +
        'That version would reject the old key immediately, before clients can switch to the new key.'
      return err(conflict('policy', detail, `Upgrade it first: aether infra upgrade ${FILES}`))
    }),

    route(retireS3Key, async ({ params, query }) =>
      fromPlatform(await clientKeys.retire(FILES, params.name, query.force ?? false)),
    ),
  ]
}
