/**
 * Finds the differences between `maven-metadata.xml` files that would affect a build. Does no I/O.
 */
import type { Metadata } from '../../maven/index.ts'

export type MetadataDifference =
  | { readonly kind: 'lacks' | 'adds'; readonly versions: readonly string[] }
  | { readonly kind: 'lacks-plugins'; readonly prefixes: readonly string[] }
  | { readonly kind: 'release' | 'build'; readonly there: string; readonly here: string }

/**
 * Compares Aether's metadata with the source server's. `theirs` contains either the documents that
 * the source group would merge, or the single merged document.
 */
export function metadataDifferences(
  theirs: readonly Metadata[],
  ours: Metadata,
): readonly MetadataDifference[] {
  const differences: MetadataDifference[] = []
  const versions = theirs.flatMap((each) => each.versions)
  const missing = without(versions, ours.versions)
  const added = without(ours.versions, versions)
  if (missing.length > 0) differences.push({ kind: 'lacks', versions: missing })
  if (added.length > 0) differences.push({ kind: 'adds', versions: added })
  // Compare `release` only for a single document. A merge picks the highest release, as Aether
  // does.
  const release = theirs.length === 1 ? theirs[0]?.release : undefined
  const hasSameVersions = differences.length === 0
  if (hasSameVersions && release && ours.release && release !== ours.release) {
    differences.push({ kind: 'release', there: release, here: ours.release })
  }
  const prefixes = without(prefixesIn(theirs), prefixesIn([ours]))
  if (prefixes.length > 0) differences.push({ kind: 'lacks-plugins', prefixes })
  const ourBuilds = newestBuildsByFile([ours])
  for (const [file, there] of newestBuildsByFile(theirs)) {
    const here = ourBuilds.get(file) ?? 'none'
    if (here !== there) return [...differences, { kind: 'build', there, here }]
  }
  return differences
}

/** Returns the distinct `names` that are not in `others`. */
function without(names: readonly string[], others: readonly string[]): readonly string[] {
  const excluded = new Set(others)
  return [...new Set(names)].filter((name) => !excluded.has(name))
}

function prefixesIn(documents: readonly Metadata[]): readonly string[] {
  return documents.flatMap(({ plugins }) => plugins.map(({ prefix }) => prefix))
}

/**
 * Returns the newest SNAPSHOT build, such as `20240102.030405-6`, for each `classifier.extension`.
 * The key `''` holds the newest build of the version as a whole.
 */
function newestBuildsByFile(documents: readonly Metadata[]): ReadonlyMap<string, string> {
  const builds = new Map<string, string>()
  const keepNewest = (file: string, version: string) => {
    const build = /\d{8}\.\d{6}-\d+$/.exec(version)?.[0]
    if (build !== undefined && build > (builds.get(file) ?? '')) builds.set(file, build)
  }
  for (const { snapshot, snapshotVersions } of documents) {
    if (snapshot) keepNewest('', `${snapshot.timestamp}-${snapshot.buildNumber}`)
    for (const { classifier = '', extension, value } of snapshotVersions) {
      keepNewest(`${classifier}.${extension}`, value)
    }
  }
  return builds
}
