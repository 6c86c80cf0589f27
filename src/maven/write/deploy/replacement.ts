/**
 * Decides which stored files may be replaced. A release file is immutable once its version is
 * complete, which is when uploaded metadata lists it. Some clients send no metadata, so a version
 * is also complete once it is in use (`isInUse`), or no file has arrived for an hour. Until then
 * its publisher may upload rebuilt files, for example after an interrupted deploy. Such an upload
 * first waits for other deploys of the version; see `replacement-wait.ts`.
 *
 * There are two exceptions. Staged files can always be replaced, and a file that is hidden because
 * of a checksum mismatch can be replaced by its publisher.
 */
import type { MapOperation } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { isComplete, isNamed } from '../../model/completeness.ts'
import type { FileFact, VersionMark } from '../../model/file-fact.ts'
import type { ArtifactPath, OtherPath } from '../../model/layout.ts'
import { isImmutable } from '../../model/media-type.ts'
import { newestTimeMs } from '../../model/metadata/metadata.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { parentOf, versionName } from '../../model/selector.ts'
import { isSnapshot } from '../../model/version.ts'
import { versionOfFile } from '../../model/version-membership.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import { completeKey, type FileRecord, isQuarantined } from '../../store/record.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { DeployerParts, UploadOf } from './upload.ts'

/** Longest pause that a deploy is assumed to make between two files of one version. */
const PAUSE_MS_MAX = 60 * 60_000

/**
 * Longest assumed duration of a deploy. An older file is immutable even if its version still grows.
 */
const DEPLOY_MS_MAX = 6 * 60 * 60_000

/** Age at which readers treat a file as immutable. It has a margin, because node clocks differ. */
const FINAL_AFTER_MS = DEPLOY_MS_MAX + PAUSE_MS_MAX

/** Reports whether a release file is immutable, based on its record and its version's mark. */
export function isFinal(
  { timeMs, origin }: Pick<FileRecord, 'timeMs' | 'origin'>,
  mark: VersionMark | undefined,
  nowMs: number,
): boolean {
  // A fetched file was already complete at its upstream.
  if (origin !== undefined) return true
  return nowMs - timeMs > FINAL_AFTER_MS || isNamed([{ timeMs }], mark)
}

/**
 * Checks whether the upload may replace the existing file. Returns the write conditions for the
 * replacement, or an `exists` error that says what to do.
 */
export async function checkReplacement(
  { store, facts }: Pick<DeployerParts, 'store' | 'facts'>,
  request: UploadOf<ArtifactPath | OtherPath>,
  existing: FileRecord,
): Promise<Result<readonly MapOperation[], Refusal>> {
  const { layout, actor, repository } = request
  // Any staged file may be replaced, because a failed build may be rerun, even on another machine.
  if (repository.destination !== undefined) return ok([])
  const isOwn = existing.publisher === actor.name
  if (isQuarantined(existing)) return isOwn ? ok([]) : reject(request, 'other-publisher')
  if (layout.kind === 'other') {
    const mark = await readReleaseMark(store, repository.name, layout)
    if (!mark.ok) return mark
    const isPublished = existing.publication !== undefined && versionOfFile(layout) !== undefined
    if (isPublished || mark.value !== undefined) return reject(request, 'immutable-release')
    if (!isImmutable(layout)) return ok([])
    if (existing.isDownloaded || !isRecent(existing, [], store.nowMs())) {
      return reject(request, 'immutable-release')
    }
    return isOwn ? ok([]) : reject(request, 'other-publisher')
  }
  if (!isImmutable(layout)) return ok([])
  if (layout.snapshot !== undefined) return reject(request, 'immutable-build')
  const { artifactDirectory, baseVersion, path } = layout
  const marked = await store.mark(
    { partitionKey: partitionKeyOf(repository.name, artifactDirectory), path },
    baseVersion,
  )
  if (!marked.ok) return marked
  const versionFacts = await facts.ofVersion(repository.name, artifactDirectory, baseVersion)
  if (!versionFacts.ok) return versionFacts
  const { files } = versionFacts.value
  const { mark, condition } = marked.value
  const isInProgress =
    isRecent(existing, files, store.nowMs()) && !isNamed(files, mark) && !isInUse(files)
  if (!isInProgress) return reject(request, 'immutable-release')
  if (!isOwn) return reject(request, 'other-publisher')
  return ok([{ kind: 'check', sortKey: completeKey(artifactDirectory, baseVersion), condition }])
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
 * Reports whether a release has its POM and main file, and someone other than its publisher has
 * downloaded one of its files.
 */
export function isInUse(files: readonly FileFact[]): boolean {
  const readable = files.filter(({ quarantined }) => !quarantined)
  return isComplete(readable) && readable.some(({ isDownloaded }) => isDownloaded)
}

/**
 * Reports whether the file's deploy may still be in progress. `files` are all files of its version.
 */
export function isRecent(
  file: Pick<FileRecord, 'timeMs'>,
  files: readonly FileFact[],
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
  const quotedTarget =
    layout.kind === 'artifact'
      ? `${shellWord(versionName(layout.artifactDirectory, layout.baseVersion))} --modules`
      : shellWord(parentOf(layout.path))
  const advice = `Deploy a new version. If nobody uses this version, an administrator can delete it: aether delete ${quotedTarget} --repository ${shellWord(name)}`
  const summary = 'deploy a new version, or ask an administrator to delete this one'
  return { ...refusal('exists', `${problem} ${advice}`), summary }
}
