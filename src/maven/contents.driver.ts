/** The admin methods that say what a version contains, and who has a library. */
import type * as z from 'zod/mini'
import * as api from '../api-types/contents.ts'
import { ok } from '../base/result.ts'
import { type AdminMethod, defineAdminMethod, type Principal } from '../slice/index.ts'
import type { ArtifactCatalog } from './catalog.driver.ts'
import { findAffected, parseWanted } from './contents/affected.ts'
import { renderCycloneDx } from './contents/cyclonedx.ts'
import { withLicences } from './contents/licences.ts'
import type { Lifecycle } from './lifecycle.ts'

/** The getters are called for each request, since the service may be started again. */
export function contentsMethods(
  catalog: () => ArtifactCatalog,
  lifecycle: () => Lifecycle,
): readonly AdminMethod[] {
  // The POMs of libraries are in any repository.
  const licensed = (principal: Principal, contents: api.Contents) =>
    catalog().within(principal, undefined, (all) => withLicences(lifecycle().store, all, contents))

  const contentsOf = (principal: Principal, input: z.output<typeof api.getContents.input>) =>
    catalog().within(principal, input.repository, async (scope) => {
      const contents = await catalog().contents.ofVersion(scope, input)
      return contents.ok ? licensed(principal, contents.value) : contents
    })

  return [
    defineAdminMethod(api.getAffected, async (input, { principal }) => {
      const { contents, search } = catalog()
      const { downloads, flushDownloads, store } = lifecycle()
      const wanted = await catalog().within(principal, undefined, (all) =>
        parseWanted(search, all, input.target),
      )
      if (!wanted.ok) return wanted
      await flushDownloads()
      return catalog().within(principal, input.repository, (scope) =>
        findAffected({ contents, downloads, nowMs: store.nowMs() }, scope, wanted.value, input),
      )
    }),
    defineAdminMethod(api.getContents, (input, { principal }) => contentsOf(principal, input)),
    defineAdminMethod(api.getRunningContents, ({ blueprint }, { principal }) =>
      catalog().within(principal, undefined, async (scope) => {
        const running = await catalog().contents.running(scope, blueprint)
        if (!running.ok) return running
        const slices = []
        for (const slice of running.value.slices) {
          const contents = await licensed(principal, slice.contents)
          if (!contents.ok) return contents
          slices.push({ ...slice, contents: contents.value })
        }
        return ok({ slices })
      }),
    ),
    defineAdminMethod(api.getSbom, async (input, { principal }) => {
      const contents = await contentsOf(principal, input)
      if (!contents.ok) return contents
      return ok(renderCycloneDx(contents.value, { timeMs: lifecycle().store.nowMs(), notes: [] }))
    }),
  ]
}
