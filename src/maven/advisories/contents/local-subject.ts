/**
 * Identifies a local file from the inventory that a client has sent, so that the version's
 * dismissals apply regardless of the file's name.
 */
import type { Inventory } from '../../../api-types/contents.ts'
import type { Principal } from '../../../slice/index.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import { formatGav, type Gav, parseGav } from '../../model/coordinates.ts'
import { readVersion, type VersionFile } from '../../read/stored-versions.ts'
import { orThrow } from '../../store/read-failure.ts'
import { CONTENTS_FORMAT } from '../archive/inventory.ts'
import type { AnalysisSubject } from './analyser.ts'
import { mayRead } from './analysis.ts'
import type { IdentifierParts } from './identifier.ts'
import { findByFileName, isSameArtifact } from './names.ts'
import { readVersionDescriptors } from './version-subject.ts'

/** A file on the caller's machine. `as` holds the coordinates that the caller states for it. */
export type LocalFile = { readonly inventory: Inventory; readonly as?: Gav | undefined }

/**
 * Builds the analysis subject for a local file. If the same file is stored, that version's POM is
 * used. Rejects with `ReadFailure`.
 */
export async function buildLocalSubject(
  { libraries, inventories }: IdentifierParts,
  principal: Principal,
  { inventory, as }: LocalFile,
): Promise<AnalysisSubject> {
  const { name, sha1, pom, archives, format = 0 } = inventory
  const stated = as ?? (pom && parseGav(pom.artifact))
  const allCopies = sha1 ? await libraries.copiesOf(sha1) : []
  const copies = allCopies.filter((it) => mayRead(principal, it))
  // Skip the stated artifact's other hosted versions with the same bytes: they have their own
  // dependencies and dismissals.
  const candidates = as
    ? []
    : copies.filter((it) => it.isFromUpstream || !isSameArtifact(it, stated))
  const statedCopy = stated && copies.find((it) => formatGav(it) === formatGav(stated))
  const copy = statedCopy ?? findByFileName(candidates, name) ?? candidates[0]
  let files: readonly VersionFile[] = []
  if (copy !== undefined) {
    const key = { repository: copy.repository, artifactDirectory: artifactDirectoryOf(copy) }
    files = orThrow(await readVersion(libraries.store, key, copy.version))
  }
  const { gaps, ...descriptors } = await readVersionDescriptors(
    { store: libraries.store, inventories },
    files,
  )
  const own = copy
    ? { groupId: copy.groupId, artifactId: copy.artifactId, version: copy.version }
    : stated
  const hasOwnPom = pom !== undefined && parseGav(pom.artifact).artifactId === own?.artifactId
  if (descriptors.pom === undefined && !hasOwnPom && archives.length === 1) {
    gaps.push({ text: `${name} contains no POM that declares its dependencies` })
  }
  if (format < CONTENTS_FORMAT) {
    gaps.push({
      text: `${name} was only partly scanned: the aether command that scanned it is outdated and skips some archive entries`,
    })
  }
  return { ...descriptors, own, inventories: [inventory], gaps }
}
