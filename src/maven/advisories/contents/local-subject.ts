/** Whose file a reader has sent the inventory of. Its dismissals then hold, whatever its name. */
import type { Inventory } from '../../../api-types/contents.ts'
import type { Principal } from '../../../slice/index.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { artifactDirectoryOf } from '../../policy/access/scope.ts'
import { readVersion } from '../../read/stored-versions.ts'
import { orThrow } from '../../store/read-failure.ts'
import { CONTENTS_FORMAT } from '../archive/inventory.ts'
import type { Subject } from './analyser.ts'
import { mayRead } from './analysis.ts'
import type { IdentifierParts } from './identifier.ts'
import { isSameArtifact, ownAmong, parseGav } from './names.ts'
import { descriptionsOf } from './version-subject.ts'

/** `as` is what the reader says that the file is. */
export type LocalFile = { readonly inventory: Inventory; readonly as?: Gav | undefined }

/** A file that is also stored has the POM of that version. Rejects with `ReadFailure`. */
export async function localSubjectOf(
  { libraries, inventories }: IdentifierParts,
  principal: Principal,
  { inventory, as }: LocalFile,
): Promise<Subject> {
  const { name, sha1, pom, archives, format = 0 } = inventory
  const stated = as ?? (pom && parseGav(pom.artifact))
  const copies = (sha1 ? await libraries.copiesOf(sha1) : []).filter((it) => mayRead(principal, it))
  // Another hosted version with the same bytes has its own dependencies and dismissals.
  const others = as ? [] : copies.filter((it) => it.isFromUpstream || !isSameArtifact(it, stated))
  const copy =
    copies.find((it) => stated && formatGav(it) === formatGav(stated)) ??
    ownAmong(others, name) ??
    others[0]
  const files = copy
    ? orThrow(
        await readVersion(
          libraries.store,
          { repository: copy.repository, artifactDirectory: artifactDirectoryOf(copy) },
          copy.version,
        ),
      )
    : []
  const { gaps, ...described } = await descriptionsOf(
    { store: libraries.store, inventories },
    files,
  )
  const own = copy ? parseGav(formatGav(copy)) : stated
  const hasOwnPom = pom !== undefined && parseGav(pom.artifact).artifactId === own?.artifactId
  if (described.pom === undefined && !hasOwnPom && archives.length === 1) {
    gaps.push({ text: `${name} contains no POM that declares its dependencies` })
  }
  if (format < CONTENTS_FORMAT) {
    gaps.push({
      text: `${name} was only partly scanned: the aether command that scanned it is outdated and skips some archive entries`,
    })
  }
  return { ...described, own, inventories: [inventory], gaps }
}
