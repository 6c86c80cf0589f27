/** Looks up component licences in the stored POMs that the caller may read. */
import type { Contents, Licence, LicensedContents } from '../../../api-types/contents.ts'
import { concurrently } from '../../../base/concurrently.ts'
import { ok, type Result } from '../../../base/result.ts'
import { PomAbout } from '../../dependencies/pom-about.ts'
import { isValidGav } from '../../dependencies/pom-source.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import type { Refusal } from '../../model/refusal.ts'
import { spdxOf } from '../../model/spdx.ts'
import { baseVersionOf } from '../../model/version.ts'
import type { Scope } from '../../policy/access/scope.ts'
import { fileOfKind, readVersions } from '../../read/stored-versions.ts'
import { orRefusal, orThrow } from '../../store/read-failure.ts'
import type { ArtifactStore } from '../../store/store.ts'

/** Limit on concurrent lookups, so that builds are not delayed. */
const CONCURRENT_LOOKUPS_MAX = 8

/** Limit on licences per component. A bundle that lists those of all its parts has a few dozen. */
const LICENCES_MAX = 100

/** Adds licences to the components. A component whose POM is not stored gets an empty list. */
export async function withLicences(
  store: ArtifactStore,
  scope: Scope,
  { components, unidentified, gaps, worstGap, file }: Contents,
): Promise<Result<LicensedContents, Refusal>> {
  const pomDetails = new PomAbout(async (gav) => {
    if (!isValidGav(gav)) return undefined
    const places = scope.placesOf(artifactDirectoryOf(gav))
    const version = baseVersionOf(gav.version)
    const files = orThrow(await readVersions(store, places, version)).get(version)
    const pom = fileOfKind(files ?? [], 'pom')
    return pom && orThrow(await readDescriptor(store, pom))
  })
  const licensed = components.map((it) => ({ ...it, licenses: [] as Licence[] }))
  const read = await orRefusal(
    concurrently(licensed, CONCURRENT_LOOKUPS_MAX, async (component) => {
      const { licences } = await pomDetails.of(component)
      for (const { name, url } of licences.slice(0, LICENCES_MAX)) {
        component.licenses.push({ name: name || url || 'unnamed', spdx: spdxOf(name, url) })
      }
    }),
  )
  return read.ok ? ok({ components: licensed, unidentified, gaps, worstGap, file }) : read
}
