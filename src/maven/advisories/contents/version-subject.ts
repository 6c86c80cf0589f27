/** Builds the analysis subject from the files of a stored version. */
import type { Inventory } from '../../../api-types/contents.ts'
import { hasGradleMarker } from '../../dependencies/gradle-metadata.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import type { Gav } from '../../model/coordinates.ts'
import {
  fileOfKind,
  isBuiltByMaven4,
  newestBuild,
  type PlacedFile,
  type VersionContent,
  type VersionFile,
} from '../../read/stored-versions.ts'
import { readContent } from '../../store/content.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { METADATA_BYTES_MAX, parseSbomComponents } from '../archive/archive-facts.ts'
import { hasArchiveExtension } from '../archive/formats.ts'
import type { AnalysisSubject } from './analyser.ts'
import type { Gap } from './analysis.ts'
import { readModuleRequests } from './gradle-differences.ts'
import type { Inventories, StoredArchive } from './inventories.ts'

type Parts = { readonly store: ArtifactStore; readonly inventories: Inventories }

/**
 * Limit on scanned files, applied separately to those inside and outside the Maven layout. A
 * version with a signed jar for each platform has a few dozen.
 */
const FILES_MAX = 500

/** Limit on SBOMs, which are in memory together. Builds deploy one in each of a few formats. */
const SBOMS_MAX = 8

const SBOM_FILE_NAME = /(?:cyclonedx|cdx|s?bom|spdx)\.(?:json|xml)$|\.spdx$/

/**
 * Scans a version's files, using only the newest build of a SNAPSHOT. `scanned` has the inventories
 * that list an archive or a gap, by the file's SHA-256. Rejects with `ReadFailure`.
 */
export async function buildSubject(
  parts: Parts,
  own: Gav | undefined,
  { files, others }: VersionContent,
): Promise<{ subject: AnalysisSubject; scanned: ReadonlyMap<string, Inventory> }> {
  const { inventories } = parts
  const { gaps, ...descriptors } = await readVersionDescriptors(parts, files, others)
  const pomFile = fileOfKind(files, 'pom')
  const buildFiles = newestBuild(files)
  const scanned = new Map<string, Inventory>()
  const toScan = [...buildFiles.slice(0, FILES_MAX), ...archivesFirst(others).slice(0, FILES_MAX)]
  for (const file of toScan.filter((it) => it !== pomFile)) {
    const archive = inventories.archiveOf(file)
    const inventory = await inventories.of(archive)
    if (inventory.archives.length + inventory.gaps.length > 0) {
      scanned.set(archive.digest, inventory)
    }
  }
  if (buildFiles.length > FILES_MAX) {
    gaps.push({
      text: `it has more than ${FILES_MAX} files, so its scan was aborted`,
      weight: 'aborted',
    })
  }
  if (others.length > FILES_MAX) {
    gaps.push({ text: `only ${FILES_MAX} of the files outside the Maven layout were scanned` })
  }
  const hasEmbeddedPom = [...scanned.values()].some(({ pom }) =>
    pom?.artifact.includes(`:${own?.artifactId}:`),
  )
  if (own && pomFile === undefined && !hasEmbeddedPom) gaps.push({ text: 'it has no POM' })
  return { subject: { ...descriptors, own, inventories: [...scanned.values()], gaps }, scanned }
}

/** Sorts archives first, so that the pages of a deployed site do not push them past `FILES_MAX`. */
function archivesFirst(files: readonly PlacedFile[]): readonly PlacedFile[] {
  const precedence = ({ place }: PlacedFile) => (hasArchiveExtension(place.path) ? 0 : 1)
  return files.toSorted((a, b) => precedence(a) - precedence(b))
}

/** Reads the POM, the Gradle module metadata and the SBOMs among the files. */
export async function readVersionDescriptors(
  { store, inventories }: Parts,
  files: readonly VersionFile[],
  others: readonly PlacedFile[] = [],
) {
  const pomFile = fileOfKind(files, 'pom')
  const pom = pomFile && orThrow(await readDescriptor(store, pomFile))
  const gaps: Gap[] = pomFile && !pom ? [{ text: 'its POM is damaged or too large' }] : []
  const module = await readModuleRequests(store, files)
  if (module === 'damaged') gaps.push({ text: 'its module metadata is damaged or too large' })
  const expectsModule = pom !== undefined && hasGradleMarker(pom)
  if (module === 'absent' && expectsModule) {
    gaps.push({ text: 'its Gradle module metadata is not on this server' })
  }
  const gradle = typeof module === 'string' ? undefined : module
  const sboms: { name: string; listed: readonly Gav[] }[] = []
  const candidates = [...newestBuild(files), ...others].map((file) => inventories.archiveOf(file))
  for (const file of candidates.filter(({ name }) => SBOM_FILE_NAME.test(name))) {
    const { listed, fault } =
      sboms.length < SBOMS_MAX ? await readSbom(store, file) : TOO_MANY_SBOMS
    if (fault !== undefined) gaps.push({ text: `${file.name} ${fault}` })
    sboms.push({ name: file.name, listed })
  }
  return { pom, gradle, isMaven4: isBuiltByMaven4(files), sboms, gaps }
}

const TOO_MANY_SBOMS = { listed: [], fault: 'exceeds the limit on the number of SBOMs' }

async function readSbom(store: ArtifactStore, { sizeBytes, source }: StoredArchive) {
  if (sizeBytes > METADATA_BYTES_MAX) return { listed: [], fault: 'is too large' }
  const bytes = await readContent(store.blobs, await source())
  if (!bytes.ok && bytes.error.kind === 'corrupt') return { listed: [], fault: 'is damaged' }
  return parseSbomComponents(orThrow(bytes))
}
