/** Reads what decides whether the files of a release may still be replaced. */
import type { MapOperation } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { isComplete, type VersionPart } from '../model/completeness.ts'
import type { VersionMark } from '../model/file-fact.ts'
import { type LayoutPath, parseLayout } from '../model/layout.ts'
import { isImmutable } from '../model/media-type.ts'
import type { Refusal } from '../model/refusal.ts'
import { ivyKindOf, possibleReleaseOf } from '../model/release-layout.ts'
import type { VersionRef } from '../model/version-membership.ts'
import { factOf } from './fact-entry.ts'
import { type ArtifactKey, partitionKeyOf, type RecordKey, recordKeyOf } from './partition-key.ts'
import { completeKey, decodeRecord, type FileRecord, isQuarantined } from './record.ts'
import type { ArtifactStore, Entry } from './store.ts'
import { isSbtOrIvyVersion, readOtherFiles, type VersionSources } from './whole-versions.ts'

export type ReleaseFile = VersionPart & { readonly place: RecordKey; readonly record: FileRecord }

export type StoredRelease = {
  readonly files: readonly ReleaseFile[]
  readonly mark: VersionMark | undefined
  /** The condition that the mark is unchanged, for a write of a file with a Maven name. */
  readonly markCheck: MapOperation
}

/** Reads the release that a path belongs to. Returns undefined for a raw file or a SNAPSHOT. */
export async function readRelease(
  parts: VersionSources,
  repository: string,
  layout: LayoutPath,
): Promise<Result<StoredRelease | undefined, Refusal>> {
  const { store } = parts
  const owner = possibleReleaseOf(layout)
  if (owner === undefined) return ok(undefined)
  const { artifactDirectory, version } = owner
  const key = { repository, artifactDirectory }
  const isRelease = isImmutable(layout) ? ok(true) : await isIvyVersion(parts, key, version)
  if (!isRelease.ok) return isRelease
  if (!isRelease.value) return ok(undefined)
  const partitionKey = partitionKeyOf(repository, artifactDirectory)
  const marked = await store.mark({ partitionKey, path: layout.path }, version)
  if (!marked.ok) return marked
  const { mark, condition } = marked.value
  const named = await store.scan(partitionKey, `${artifactDirectory}/${version}/`, (it) => it)
  if (!named.ok) return named
  // The mark decides without the other files, which may be a whole site.
  const isDecided = mark !== undefined && layout.kind === 'artifact'
  const others = isDecided ? ok([]) : await readOtherFiles(parts, key, version)
  if (!others.ok) return others
  const entries = [...named.value.entries, ...others.value]
  return ok({
    files: entries.flatMap((entry) => releaseFileOf(repository, owner, entry) ?? []),
    mark,
    markCheck: { kind: 'check', sortKey: completeKey(artifactDirectory, version), condition },
  })
}

/** Reports whether a build could use the release's visible files, even if another is quarantined. */
export function isUsable({ files, mark }: StoredRelease): boolean {
  const readable = files.filter(({ quarantined }) => !quarantined)
  return isComplete(readable, mark)
}

/** Makes a release file immutable, unless its bytes are no longer those with this digest. */
export async function sealFile(
  store: ArtifactStore,
  place: RecordKey,
  sha256: string,
  scope: 'release' | 'file' = 'release',
): Promise<Result<'sealed' | 'replaced', Refusal>> {
  let isReplaced = false
  const written = await store.changeFile(place, (record) => {
    isReplaced = record.sums.sha256 !== sha256
    const isSealed = record.isDownloaded && (scope === 'file' || !record.isSealedAlone)
    if (isReplaced || isSealed || isQuarantined(record)) return undefined
    const isSealedAlone = scope === 'file' || undefined
    return { ...record, isDownloaded: true, isSealedAlone, sealedMs: store.nowMs() }
  })
  return written.ok ? ok(isReplaced ? 'replaced' : 'sealed') : written
}

async function isIvyVersion(
  { store, tree }: VersionSources,
  key: ArtifactKey,
  version: string,
): Promise<Result<boolean, Refusal>> {
  const hasFolders = await isSbtOrIvyVersion(tree, key, version)
  if (!hasFolders.ok || hasFolders.value) return hasFolders
  const descriptor = parseLayout(`${key.artifactDirectory}/${version}/ivy-${version}.xml`)
  const found = await store.file(recordKeyOf(key.repository, descriptor))
  return found.ok ? ok(found.value !== undefined) : found
}

function releaseFileOf(
  repository: string,
  owner: VersionRef,
  { sortKey: path, value }: Entry,
): ReleaseFile | undefined {
  const layout = parseLayout(path)
  if (possibleReleaseOf(layout) === undefined) return undefined
  const record = decodeRecord(value)
  const part = factOf(path, record) ?? {
    ...ivyKindOf(owner, path),
    quarantined: isQuarantined(record),
    timeMs: record.timeMs,
  }
  return { ...part, place: recordKeyOf(repository, layout), record }
}
