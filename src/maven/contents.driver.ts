/** The admin methods that say what a version contains, and who has a library. */
import type * as z from 'zod/mini'
import * as api from '../api-types/contents.ts'
import { ok } from '../base/result.ts'
import { type AdminMethod, defineAdminMethod, type Principal } from '../slice/index.ts'
import { findingsForSbom, librariesOf } from './advisories/contents/advisory-join.ts'
import { findAffected, parseWanted } from './advisories/contents/affected.ts'
import { renderCycloneDx } from './advisories/contents/cyclonedx.ts'
import { withLicences } from './advisories/contents/licences.ts'
import { summaryOf } from './advisories/osv/advisory.ts'
import type { ArtifactCatalog } from './catalog.driver.ts'
import type { Lifecycle } from './lifecycle.ts'

/** `CVE-2021-44228`, `GHSA-jfh8-c2jp-5v3q`, `MAL-2025-2552`; but not `log4j-core`. */
const ADVISORY = /^(?:[A-Z][A-Z\d]+|cve|ghsa|mal)-[\w.-]+$/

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

  const targetOf = async (principal: Principal, text: string) => {
    const isLoaded = lifecycle().advisories.matcher?.set.find(text).length
    if (!isLoaded && !ADVISORY.test(text)) {
      const wanted = await catalog().within(principal, undefined, (all) =>
        parseWanted(catalog().search, all, text),
      )
      return wanted.ok ? ok({ wanted: wanted.value }) : wanted
    }
    const matcher = await lifecycle().advisories.current()
    if (!matcher.ok) return matcher
    const found = matcher.value.find(text)
    if (!found.ok) return found
    const records = found.value.map(summaryOf)
    return ok({ wanted: librariesOf(found.value), records, advisories: matcher.value.status })
  }

  return [
    defineAdminMethod(api.getAffected, async (input, { principal }) => {
      const { downloads, flushDownloads, store } = lifecycle()
      const target = await targetOf(principal, input.target)
      if (!target.ok) return target
      const { wanted, ...about } = target.value
      await flushDownloads()
      const parts = { contents: catalog().contents, downloads, nowMs: store.nowMs() }
      const found = await catalog().within(principal, input.repository, (scope) =>
        findAffected(parts, scope, wanted, input),
      )
      return found.ok ? ok({ ...about, ...found.value }) : found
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
      const matcher = await lifecycle().advisories.current()
      if (!matcher.ok) return matcher
      const findings = findingsForSbom(matcher.value, contents.value, lifecycle().store.nowMs())
      return ok(renderCycloneDx(contents.value, findings))
    }),
  ]
}
