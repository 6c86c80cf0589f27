/** Decides when a proxy's copies of files that can change are revalidated with their upstream. */
import { defaultMetadataMinutes } from '../../api-types/repository-settings.ts'
import { ok, type Result } from '../../base/result.ts'
import { idsOf } from '../model/artifact-ids.ts'
import { type LayoutPath, parseLayout } from '../model/layout.ts'
import { isImmutable } from '../model/media-type.ts'
import type { Refusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import { isVersionNumber, versionOfFile } from '../model/version-membership.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { type ArtifactKey, partitionKeyOf, recordKeyOf } from '../store/partition-key.ts'
import { isFileKey } from '../store/record.ts'
import { forEachConcurrently } from '../store/walk.ts'
import { readOtherFiles, type VersionSources } from '../store/whole-versions.ts'

const MINUTE_MS = 60_000

/**
 * Returns how long a copy counts as current. With the default setting, the file's version decides,
 * and not the versions that the proxy serves.
 */
export function copyAgeMsMax(proxy: ProxyRepository, layout: LayoutPath): number {
  const isDefault = proxy.metadataAgeMsMax === defaultMetadataMinutes(proxy.versions) * MINUTE_MS
  const isOfSnapshot = isSnapshot(versionOfFile(layout)?.version ?? '')
  if (isDefault && isOfSnapshot) return defaultMetadataMinutes('snapshot') * MINUTE_MS
  return proxy.metadataAgeMsMax
}

/** Returns the directories that an artifact may have: `com/acme/lib` and `com.acme/lib`. */
export function inMavenAndIvyLayout(artifactDirectory: string): ReadonlySet<string> {
  const { groupId, artifactId } = idsOf(artifactDirectory)
  return new Set([artifactDirectory, `${groupId}/${artifactId}`])
}

/** Expires the copies of an artifact's metadata, and of all its other files that can change. */
export async function expireCopies(
  parts: VersionSources,
  key: ArtifactKey,
): Promise<Result<void, Refusal>> {
  return forEachConcurrently(mutablePathsOf(parts, key), (layout) =>
    parts.store.changeFile(
      recordKeyOf(key.repository, layout),
      (record) => record.origin && { ...record, origin: { ...record.origin, checkedMs: 0 } },
    ),
  )
}

async function* mutablePathsOf(
  parts: VersionSources,
  key: ArtifactKey,
): AsyncGenerator<Result<LayoutPath, Refusal>> {
  const { repository, artifactDirectory } = key
  const mutableAmong = (paths: readonly string[]) =>
    paths
      .filter(isFileKey)
      .map((path) => parseLayout(path))
      .flatMap((layout) => (isImmutable(layout) ? [] : ok(layout)))
  const partitionKey = partitionKeyOf(repository, artifactDirectory)
  const own = await parts.store.scan(partitionKey, `${artifactDirectory}/`, (it) => it.sortKey)
  if (!own.ok) return yield own
  yield* mutableAmong(own.value.entries)
  const versions = await parts.tree.directories(repository, artifactDirectory)
  if (!versions.ok) return yield versions
  // The other directories may be whole subgroups.
  for (const version of versions.value.filter(isVersionNumber)) {
    const others = await readOtherFiles(parts, key, version)
    if (!others.ok) return yield others
    yield* mutableAmong(others.value.map(({ sortKey }) => sortKey))
  }
}
