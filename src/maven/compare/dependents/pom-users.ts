/**
 * Finds the latest releases and running applications that have a parent or BOM, at any depth. No
 * index has an upstream's parents, so this reads the POM of each.
 */
import type { AdminCall } from '../../../slice/index.ts'
import { isSameArtifact, parseGav } from '../../advisories/contents/names.ts'
import type { Ids } from '../../model/artifact-ids.ts'
import type { Pause } from '../classes/steps.ts'
import { LibraryFiles } from '../resolution/library-files.ts'
import { resolutionsByOrganisation } from '../resolution/resolutions.ts'
import type { VisibleFiles } from '../visible-files.ts'
import { type FindUses, findDependents } from './find-dependents.ts'

export function findPomUsers(
  files: VisibleFiles,
  wanted: Ids,
  pause: Pause,
  progress: AdminCall['progress'],
) {
  const storedOnly = resolutionsByOrganisation(() => new LibraryFiles(files, pause, () => true))
  let done = 0
  const findUses: FindUses = async (gav) => {
    progress({ message: 'reading POMs', done: done++ })
    const resolutions = storedOnly('')
    const bytes = await resolutions.files.pom(gav)
    const pom = bytes instanceof Uint8Array ? await resolutions.project(gav, bytes) : undefined
    const missing = pom?.faults.flatMap(({ missing }) => missing ?? []) ?? []
    const sources = [...Array.from(pom?.sources ?? [], parseGav), ...missing]
    const found = sources.filter((it) => isSameArtifact(it, wanted))
    // A missing parent or BOM may lead to it. The check then fetches that POM, or names it.
    if (found.length === 0 && missing.length > 0)
      return [{ kind: 'declared', version: undefined, chain: [] }]
    return found.map(({ version }) => ({ kind: 'declared', version, chain: [] }))
  }
  return findDependents(files, wanted, findUses)
}
