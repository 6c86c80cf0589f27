import { deleteDataDirectory, listDataDirectories } from '../../../api-types/data-directories.ts'
import { ok } from '../../../base/result.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import { fromPlatform } from '../platform-refusal.ts'
import { type Route, route } from '../route.ts'

export function dataDirectoryRoutes({ directories }: Platform): Route[] {
  return [
    route(listDataDirectories, async () => {
      const listed = await directories.list()
      return listed.ok ? ok({ directories: listed.value }) : fromPlatform(listed)
    }),

    route(deleteDataDirectory, async ({ params }) =>
      fromPlatform(await directories.delete(params.id)),
    ),
  ]
}
