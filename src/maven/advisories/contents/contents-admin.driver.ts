/** The admin methods that list a version's contents and find the users of a library. */
import type * as z from 'zod/mini'
import * as api from '../../../api-types/contents.ts'
import { ok } from '../../../base/result.ts'
import { type AdminMethod, defineAdminMethod, type Principal } from '../../../slice/index.ts'
import type { DownloadStore } from '../../policy/usage/download-store.ts'
import type { ArtifactCatalog } from '../../search/feature.driver.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { summaryOf } from '../osv/advisory.ts'
import type { AdvisoryStore } from '../osv/advisory-store.ts'
import { findingsForSbom, librariesOf, upgradesFor } from './advisory-join.ts'
import { findAffected, parseWanted } from './affected.ts'
import type { ContentsService } from './contents-service.ts'
import { renderCycloneDx } from './cyclonedx.ts'
import { withLicences } from './licences.ts'

type Parts = {
  readonly store: ArtifactStore
  readonly advisories: AdvisoryStore
  readonly downloads: DownloadStore
  readonly flushDownloads: () => Promise<boolean>
}

/**
 * Matches advisory IDs such as `CVE-2021-44228`, `GHSA-jfh8-c2jp-5v3q` and `MAL-2025-2552`, but not
 * `log4j-core`.
 */
const ADVISORY_ID = /^(?:[A-Z][A-Z\d]+|cve|ghsa|mal)-[\w.-]+$/

type ContentsRequest = z.output<typeof api.getContents.input> & { readonly fetchMissing?: boolean }

/**
 * Defines the methods. The getters are called for each request, because the service may restart.
 */
export function contentsMethods(
  catalog: () => ArtifactCatalog,
  parts: () => Parts,
  service: () => ContentsService,
): readonly AdminMethod[] {
  // Search all repositories, because a library's POM may be in any of them.
  const addLicences = (principal: Principal, contents: api.Contents) =>
    catalog().withScope(principal, undefined, (all) => withLicences(parts().store, all, contents))

  const readContents = (principal: Principal, input: ContentsRequest) =>
    catalog().withScope(principal, input.repository, async (scope) => {
      const contents = await service().ofVersion(scope, input)
      return contents.ok ? addLicences(principal, contents.value) : contents
    })

  const resolveTarget = async (principal: Principal, text: string) => {
    const loadedAdvisories = parts().advisories.matcher?.set.find(text) ?? []
    const isAdvisory = loadedAdvisories.length > 0 || ADVISORY_ID.test(text)
    if (!isAdvisory) {
      const wanted = await catalog().withScope(principal, undefined, (all) =>
        parseWanted(catalog().search, all, text),
      )
      return wanted.ok ? ok({ wanted: wanted.value }) : wanted
    }
    const matcher = await parts().advisories.current()
    if (!matcher.ok) return matcher
    const found = matcher.value.find(text)
    if (!found.ok) return found
    const records = found.value.map(summaryOf)
    return ok({ wanted: librariesOf(found.value), records, advisories: matcher.value.status })
  }

  return [
    defineAdminMethod(api.getAffected, async (input, { principal }) => {
      const { downloads, flushDownloads, store } = parts()
      const target = await resolveTarget(principal, input.target)
      if (!target.ok) return target
      const { wanted, ...advisoryInfo } = target.value
      await flushDownloads()
      const sources = { contents: service(), downloads, nowMs: store.nowMs() }
      const found = await catalog().withScope(principal, input.repository, (scope) =>
        findAffected(sources, scope, wanted, input),
      )
      if (!found.ok) return found
      const matcher = 'records' in advisoryInfo ? parts().advisories.matcher : undefined
      const upgrades = matcher && upgradesFor(matcher, found.value)
      return ok({ ...advisoryInfo, ...found.value, upgrades })
    }),
    defineAdminMethod(api.getContents, (input, { principal }) => readContents(principal, input)),
    defineAdminMethod(api.getRunningContents, ({ blueprint }, { principal }) =>
      catalog().withScope(principal, undefined, async (scope) => {
        const running = await service().running(scope, blueprint)
        if (!running.ok) return running
        const slices = []
        for (const slice of running.value.slices) {
          const contents = await addLicences(principal, slice.contents)
          if (!contents.ok) return contents
          slices.push({ ...slice, contents: contents.value })
        }
        return ok({ slices })
      }),
    ),
    defineAdminMethod(api.getSbom, async (input, { principal }) => {
      const contents = await readContents(principal, { ...input, fetchMissing: true })
      if (!contents.ok) return contents
      const matcher = await parts().advisories.current()
      if (!matcher.ok) return matcher
      const findings = findingsForSbom(matcher.value, contents.value, parts().store.nowMs())
      return ok(renderCycloneDx(contents.value, findings))
    }),
  ]
}
