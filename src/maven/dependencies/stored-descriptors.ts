/** Finds the stored POM and `.module` file that builds get for a version or a SNAPSHOT build. */
import { ok, type Result } from '../../base/result.ts'
import { idsOf } from '../model/artifact-ids.ts'
import type { ArtifactFacts } from '../model/file-fact.ts'
import { SnapshotBuilds } from '../model/metadata/snapshot-builds.ts'
import { checkPath } from '../model/path.ts'
import type { Refusal } from '../model/refusal.ts'
import { baseVersionOf, isSnapshot } from '../model/version.ts'
import { sbtSuffixOf } from '../model/version-membership.ts'
import { decodeFactEntry, decodeFileFacts } from '../store/fact-entry.ts'
import { type ArtifactKey, partitionKeyOf } from '../store/partition-key.ts'
import { completeKey } from '../store/record.ts'
import type { Entry } from '../store/store.ts'
import { firstOf, streamVersions } from '../store/walk.ts'
import { readWholeVersion } from '../store/whole-versions.ts'
import type { ResolverParts } from './resolver.ts'

/** The records of POMs and `.module` files. */
export type Descriptors = {
  readonly served: readonly Entry[]
  /** The files that are served again when a block on a newer build is lifted. */
  readonly blocked?: readonly Entry[] | undefined
}

type Found = Promise<Result<Descriptors, Refusal>>

const EXTENSIONS = ['pom', 'module']

/** Reads the descriptors of `version`, which may name a SNAPSHOT build by its timestamp. */
export async function readDescriptors(
  parts: ResolverParts,
  key: ArtifactKey,
  version: string,
): Found {
  const entries = await readRecords(parts, key, version)
  return entries.ok ? selectDescriptors(parts, key, version, entries.value) : entries
}

/** Selects the descriptors of `version` from the records of its directory. */
export async function selectDescriptors(
  parts: ResolverParts,
  key: ArtifactKey,
  version: string,
  entries: readonly Entry[],
): Found {
  const baseVersion = baseVersionOf(version)
  const byExtension = EXTENSIONS.map((extension) =>
    entries.filter(({ sortKey }) => sortKey.endsWith(`.${extension}`)),
  )
  const all = byExtension.flat()
  const hasChoice = version !== baseVersion || byExtension.some(({ length }) => length > 1)
  if (all.length === 0 || !isSnapshot(baseVersion) || !hasChoice) return ok({ served: all })
  const facts = await readFacts(parts, key, baseVersion, entries)
  if (!facts.ok) return facts
  const resolveIn = (source: ArtifactFacts) => {
    const builds = new SnapshotBuilds(source, { ...idsOf(key.artifactDirectory), baseVersion })
    const paths = EXTENSIONS.map((extension) => builds.resolve(version, { extension })?.path)
    return all.filter(({ sortKey }) => paths.includes(sortKey))
  }
  const withoutBlocks = resolveIn(facts.value)
  const listed = parts.policy.listedBuilds(key.artifactDirectory, facts.value)
  if (listed === facts.value) return ok({ served: withoutBlocks })
  const served = resolveIn(listed)
  // A blocked build that is named by its timestamp has no substitute.
  return ok(served.length > 0 ? { served, blocked: withoutBlocks } : { served: withoutBlocks })
}

/** Reads a version's records. For a build with its own POM, the other builds are not read. */
async function readRecords(
  parts: ResolverParts,
  key: ArtifactKey,
  version: string,
): Promise<Result<readonly Entry[], Refusal>> {
  const { repository, artifactDirectory } = key
  const baseVersion = baseVersionOf(version)
  if (version !== baseVersion) {
    const { artifactId } = idsOf(artifactDirectory)
    const stem = `${artifactDirectory}/${baseVersion}/${artifactId}-${version}`
    if (!checkPath(`${stem}.pom`).ok) return ok([])
    const partitionKey = partitionKeyOf(repository, artifactDirectory)
    const own = await parts.store.scan(partitionKey, stem, (entry) => entry)
    if (!own.ok) return own
    const { entries } = own.value
    const hasPom = entries.some(({ sortKey }) => sortKey === `${stem}.pom`)
    if (hasPom || entries.length === 0) return ok(entries)
  }
  // Only an sbt plugin has descriptors outside its artifact's partition key.
  if (sbtSuffixOf(artifactDirectory) !== undefined) return readWholeVersion(parts, key, baseVersion)
  const versions = streamVersions(parts.store, repository, artifactDirectory, baseVersion)
  const found = await firstOf(versions)
  return found.ok ? ok(found.value?.files ?? []) : found
}

/**
 * Returns the facts of a SNAPSHOT's records, with the marks of its builds. It bypasses
 * `FactSource`, since a cleanup reads every version, and would evict those that builds use.
 */
async function readFacts(
  { store, repositories }: ResolverParts,
  { repository, artifactDirectory }: ArtifactKey,
  baseVersion: string,
  entries: readonly Entry[],
): Promise<Result<ArtifactFacts, Refusal>> {
  const files = decodeFileFacts(entries)
  if (repositories.proxies().some(({ name }) => name === repository)) {
    // An upstream's build is finished, however few of its files are cached.
    const marks = files.map(({ fileVersion, timeMs }) => ({ version: fileVersion, timeMs }))
    return ok({ files, marks })
  }
  const scanned = await store.scan(
    partitionKeyOf(repository, artifactDirectory),
    completeKey(artifactDirectory, baseVersion.slice(0, -'SNAPSHOT'.length)),
    (entry) => decodeFactEntry(artifactDirectory, entry),
  )
  if (!scanned.ok) return scanned
  return ok({ files, marks: scanned.value.entries.flatMap(({ mark }) => mark ?? []) })
}
