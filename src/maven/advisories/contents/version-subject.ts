/** What the files of a stored version have to say of its contents. */
import type { Inventory } from '../../../api-types/contents.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import type { Gav } from '../../model/coordinates.ts'
import { fileOfKind, newestBuild, type VersionFile } from '../../read/stored-versions.ts'
import { bytesOf } from '../../store/content.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Subject } from './analyser.ts'
import type { Inventories } from './inventories.ts'
import { ARCHIVE, listedIn, SBOM_BYTES_MAX } from './inventory.ts'

type Parts = { readonly store: ArtifactStore; readonly inventories: Inventories }

/** More than a version with a jar for each platform has. */
const ARCHIVES_MAX = 32
const SBOMS_MAX = 4

const NO_CODE = /(?:sources?|javadoc|src|docs?|source-release|site)\.\w+(?:\.\w+)?$/
const SBOM = /(?:cyclonedx|cdx|s?bom|spdx)\.(?:json|xml)$|\.spdx$/

/** These may have libraries in them, and are not opened. */
const OTHER_ARCHIVE = /\.(?:tar(?:\.\w+)?|t[gbx]z2?|7z|rpm|deb)$/

/** Of a SNAPSHOT only the newest build counts. `scanned` are by SHA-256. Rejects with `ReadFailure`. */
export async function subjectOf(
  parts: Parts,
  own: Gav,
  files: readonly VersionFile[],
): Promise<{ subject: Subject; scanned: ReadonlyMap<string, Inventory> }> {
  const { inventories } = parts
  const described = await descriptionsOf(parts, files)
  const archives = newestBuild(files)
    .map((file) => inventories.archiveOf(file))
    .filter(({ name }) => !NO_CODE.test(name.slice(own.artifactId.length)))
  const zips = archives.filter(({ name }) => ARCHIVE.test(name))
  const closed = [
    ...archives.filter((it) => OTHER_ARCHIVE.test(it.name)),
    ...zips.slice(ARCHIVES_MAX),
  ]
  const scanned = new Map<string, Inventory>()
  for (const zip of zips.slice(0, ARCHIVES_MAX)) scanned.set(zip.digest, await inventories.of(zip))
  const gaps = [...described.gaps, ...closed.map(({ name }) => `${name} is not opened`)]
  const hasPom = described.pom !== undefined || [...scanned.values()].some(({ pom }) => pom)
  if (!hasPom && fileOfKind(files, 'pom') === undefined) gaps.push('it has no POM')
  const { pom, sboms } = described
  return { subject: { own, inventories: [...scanned.values()], pom, sboms, gaps }, scanned }
}

/** The POM and the SBOMs among the files. */
export async function descriptionsOf({ store, inventories }: Parts, files: readonly VersionFile[]) {
  const pomFile = fileOfKind(files, 'pom')
  const pom = pomFile && orThrow(await readDescriptor(store, pomFile))
  const gaps = pomFile && !pom ? ['its POM is damaged or too large'] : []
  const sboms: { name: string; listed: readonly Gav[] }[] = []
  const candidates = newestBuild(files).map((file) => inventories.archiveOf(file))
  for (const file of candidates.filter(({ name }) => SBOM.test(name)).slice(0, SBOMS_MAX)) {
    const { name, sizeBytes, source } = file
    const bytes =
      sizeBytes > SBOM_BYTES_MAX ? undefined : await bytesOf(store.blobs, await source())
    const isLost = bytes?.ok === false && bytes.error.kind === 'corrupt'
    const listed = bytes && !isLost ? listedIn(orThrow(bytes)) : undefined
    if (listed === undefined) gaps.push(`${name} is damaged, too large, or no SBOM`)
    else sboms.push({ name, listed })
  }
  return { pom, sboms, gaps }
}
