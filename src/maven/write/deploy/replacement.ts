/**
 * Decides which stored files may be replaced. A release file is immutable once its deploy has
 * ended, which is when uploaded metadata lists the version. Some clients send no metadata, so a
 * deploy has also ended once the release has a sealed file (`FileRecord.isDownloaded`), or no file
 * has arrived for an hour. Until then its publisher may upload rebuilt files, for example after an
 * interrupted deploy. Such an upload first waits for other deploys of the version; see
 * `replacement-wait.ts`. A sealed file itself is immutable even if its release is not complete.
 *
 * There are two exceptions. Staged files can always be replaced, and a file that is hidden because
 * of a checksum mismatch can be replaced by its publisher.
 */
import type { MapOperation } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { isNamed } from '../../model/completeness.ts'
import type { VersionMark } from '../../model/file-fact.ts'
import type { ArtifactPath, OtherPath } from '../../model/layout.ts'
import { isImmutable } from '../../model/media-type.ts'
import { newestTimeMs } from '../../model/metadata/metadata.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { isSnapshot } from '../../model/version.ts'
import { versionOfFile } from '../../model/version-membership.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import { type FileRecord, isQuarantined } from '../../store/record.ts'
import type { ArtifactStore } from '../../store/store.ts'
import {
  isUsable,
  type ReleaseFile,
  readRelease,
  type StoredRelease,
} from '../../store/stored-release.ts'
import type { VersionSources } from '../../store/whole-versions.ts'
import { newVersionAdvice, newVersionSummary } from '../new-version-advice.ts'
import type { UploadOf } from './upload.ts'

/** Longest pause that a deploy is assumed to make between two files of one version. */
export const PAUSE_MS_MAX = 60 * 60_000

/**
 * Longest assumed duration of a deploy. An older file is immutable even if its version still grows.
 */
const DEPLOY_MS_MAX = 6 * 60 * 60_000

/** Age at which readers treat a file as immutable. It has a margin, because node clocks differ. */
const FINAL_AFTER_MS = DEPLOY_MS_MAX + PAUSE_MS_MAX

/** Reports whether a release file is immutable and needs no further seal, by its record and mark. */
export function isFinal(
  { timeMs, origin, isDownloaded, isSealedAlone }: FileRecord,
  mark: VersionMark | undefined,
  nowMs: number,
): boolean {
  // A fetched file was already complete at its upstream.
  if (origin !== undefined || (isDownloaded && !isSealedAlone)) return true
  return nowMs - timeMs > FINAL_AFTER_MS || isNamed([{ timeMs }], mark)
}

/** A permitted replacement. `release` is undefined for a raw, staged or quarantined file. */
export type Replacement = {
  readonly release: StoredRelease | undefined
  readonly conditions: readonly MapOperation[]
}

export const PLAIN_REPLACEMENT: Replacement = { release: undefined, conditions: [] }

/**
 * Checks whether the upload may replace the existing file. If not, returns an `exists` error that
 * says what to do.
 */
export async function checkReplacement(
  parts: VersionSources,
  request: UploadOf<ArtifactPath | OtherPath>,
  existing: FileRecord,
): Promise<Result<Replacement, Refusal>> {
  const { layout, actor, repository } = request
  // Any staged file may be replaced, because a failed build may be rerun, even on another machine.
  if (repository.destination !== undefined) return ok(PLAIN_REPLACEMENT)
  const isOwn = existing.publisher === actor.name
  if (isQuarantined(existing)) {
    return isOwn ? ok(PLAIN_REPLACEMENT) : reject(request, 'other-publisher')
  }
  if (layout.kind === 'other') {
    const mark = await readReleaseMark(parts.store, repository.name, layout)
    if (!mark.ok) return mark
    const isPublished = existing.publication !== undefined && versionOfFile(layout) !== undefined
    if (isPublished || mark.value !== undefined) return reject(request, 'immutable-release')
    // A bundle withdraws no Ivy file that was deleted and deployed again, but overwrites it.
    if (actor.entryPoint === 'bundle' && !isImmutable(layout)) return ok(PLAIN_REPLACEMENT)
  } else if (layout.snapshot?.kind === 'timestamped') {
    return reject(request, 'immutable-build')
  }
  const read = await readRelease(parts, repository.name, layout)
  if (!read.ok) return read
  const release = read.value
  if (release === undefined) return ok(PLAIN_REPLACEMENT)
  const hasEnded = isNamed(release.files, release.mark) || sealsOf(release).length > 0
  if (hasEnded || isSettled(existing, release, parts.store.nowMs())) {
    return reject(request, 'immutable-release')
  }
  if (!isOwn) return reject(request, 'other-publisher')
  return ok({ release, conditions: layout.kind === 'artifact' ? [release.markCheck] : [] })
}

/** Reads the mark of the release that contains a file without a Maven name. */
export async function readReleaseMark(
  store: ArtifactStore,
  repository: string,
  layout: OtherPath,
): Promise<Result<VersionMark | undefined, Refusal>> {
  const owner = versionOfFile(layout)
  if (owner === undefined || isSnapshot(owner.version)) return ok(undefined)
  const partitionKey = partitionKeyOf(repository, owner.artifactDirectory)
  const marked = await store.mark({ partitionKey, path: layout.path }, owner.version)
  return marked.ok ? ok(marked.value.mark) : marked
}

/**
 * Reports whether a file is sealed, or was part of its release when that became immutable. A file
 * that was added later cannot be replaced either, but a wrong checksum may still hide it.
 */
export function isSettled(file: FileRecord, release: StoredRelease, nowMs: number): boolean {
  if (file.isDownloaded || isFinal(file, release.mark, nowMs)) return true
  if (!isRecent(file, release.files, nowMs)) return true
  return sealsOf(release).some(({ record }) => file.timeMs <= (record.sealedMs ?? file.timeMs))
}

/** Returns the sealed files that make the whole release immutable. */
function sealsOf(release: StoredRelease): readonly ReleaseFile[] {
  if (!isUsable(release)) return []
  return release.files.filter(({ record }) => record.isDownloaded && !record.isSealedAlone)
}

/**
 * Reports whether the file's deploy may still be in progress. `files` are all files of its version.
 */
export function isRecent(
  file: Pick<FileRecord, 'timeMs'>,
  files: readonly Pick<FileRecord, 'timeMs'>[],
  nowMs: number,
): boolean {
  const lastMs = newestTimeMs([file, ...files])
  return nowMs - lastMs < PAUSE_MS_MAX && nowMs - file.timeMs < DEPLOY_MS_MAX
}

/** The reasons why a file cannot be replaced, with their clauses for the error message. */
const REASON_CLAUSES = {
  'immutable-build': 'SNAPSHOT builds never change',
  'immutable-release': 'releases are immutable',
  'other-publisher': 'only its publisher may replace it',
  'concurrent-upload': 'the file was stored by a concurrent upload',
  'busy-version': 'another deploy of this version is still running',
}

type Reason = keyof typeof REASON_CLAUSES

function reject(
  request: UploadOf<ArtifactPath | OtherPath>,
  reason: Reason,
): { readonly ok: false; readonly error: Refusal } {
  return err(existsRefusal(request, reason))
}

/** Returns an `exists` error with advice. `reason` says why the file cannot be replaced. */
export function existsRefusal(
  { repository: { name }, layout }: UploadOf<ArtifactPath | OtherPath>,
  reason: Reason,
): Refusal {
  const problem = `'${name}' already has ${layout.path} with different content, and ${REASON_CLAUSES[reason]}.`
  if (reason === 'immutable-build') {
    const advice = 'Deploy the SNAPSHOT version again to get a new build number.'
    return { ...refusal('exists', `${problem} ${advice}`), summary: 'deploy it again' }
  }
  if (reason === 'busy-version') {
    const advice = 'If that deploy fails, run this one again. Otherwise deploy a new version.'
    return { ...refusal('exists', `${problem} ${advice}`), summary: REASON_CLAUSES[reason] }
  }
  const summary = newVersionSummary(name, layout)
  return { ...refusal('exists', `${problem} ${newVersionAdvice(name, layout)}`), summary }
}
