import { retireS3Key, rotateS3Key } from '../../../api-types/s3-keys.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { fromPlatform } from '../platform-refusal.ts'
import { type Route, route } from '../route.ts'

/** Name of the service that implements the S3 protocol. */
export const FILES = 'files'

export function s3KeyRoutes({ clientKeys }: Platform): Route[] {
  return [
    route(rotateS3Key, async ({ params }) =>
      fromPlatform(await clientKeys.rotate(FILES, params.name)),
    ),

    route(retireS3Key, async ({ params, query }) =>
      fromPlatform(await clientKeys.retire(FILES, params.name, query.force ?? false)),
    ),
  ]
}
