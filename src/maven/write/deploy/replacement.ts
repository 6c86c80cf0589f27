/**
 * Which stored files may be replaced. A release never changes once its version is complete: when a
 * client's metadata has named it, or, since some clients send none, when somebody else has
 * downloaded it or nothing has come for an hour. Until then its publisher may send rebuilt files,
 * for instance after an interrupted deploy.
 */
import type { MapOperation } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import type { FileFact, VersionMark } from '../../model/file-fact.ts'
import type { ArtifactPath, OtherPath } from '../../model/layout.ts'
import { isImmutable } from '../../model/media-type.ts'
import { isComplete, isNamed, newestTimeMs } from '../../model/metadata/metadata.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { parentOf, versionName } from '../../model/selector.ts'
import { isSnapshot } from '../../model/version.ts'
import { versionOfFile } from '../../model/version-membership.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import { completeKey, type FileRecord, isQuarantined } from '../../store/record.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { DeployerParts, UploadOf } from './upload.ts'

/** No deploy pauses this long between two files of one version. */
const PAUSE_MS_MAX = 60 * 60_000

/**
 * After this, a file can no longer change even if its version still grows: no build runs longer.
 */
const DEPLOY_MS_MAX = 6 * 60 * 60_000

/** Readers wait a little longer, since the clocks of nodes differ. */
const FINAL_AFTER_MS = DEPLOY_MS_MAX + PAUSE_MS_MAX

/**
 * Whether a release's file can no longer be replaced, judged by its record and the versions that
 * clients named.
 */
export function isFinal(
  { timeMs, origin }: Pick<FileRecord, 'timeMs' | 'origin'>,
  mark: VersionMark | undefined,
  nowMs: number,
): boolean {
  // What was fetched was complete where it came from.
  if (origin !== undefined) return true
  return nowMs - timeMs > FINAL_AFTER_MS || isNamed([{ timeMs }], mark)
}

/**
 * Whether the upload may replace the existing file: the conditions for it, or a refusal of the kind
 * `exists` that says what to do.
 */
export async function checkReplacement(
  { store, facts }: Pick<DeployerParts, 'store' | 'facts'>,
  request: UploadOf<ArtifactPath | OtherPath>,
  existing: FileRecord,
): Promise<Result<readonly MapOperation[], Refusal>> {
  const { layout, actor, repository } = request
  // A build that has failed may be run again, also by another machine.
  if (repository.destination !== undefined) return ok([])
  const isOwn = existing.publisher === actor.name
  if (isQuarantined(existing)) return isOwn ? ok([]) : refuse(request, OF_ANOTHER)
  if (layout.kind === 'other') {
    const mark = await releaseMarkOf(store, repository.name, layout)
    if (!mark.ok) return mark
    const isPublished = existing.publication !== undefined && versionOfFile(layout) !== undefined
    if (isPublished || mark.value !== undefined) return refuse(request, COMPLETE)
  }
  if (!isImmutable(layout)) return ok([])
  if (layout.kind === 'other') {
    if (existing.isDownloaded || !isRecent(existing, [], store.nowMs()))
      return refuse(request, COMPLETE)
    return isOwn ? ok([]) : refuse(request, OF_ANOTHER)
  }
  if (layout.snapshot !== undefined) return refuse(request, BUILD)
  const { artifactDirectory, baseVersion, path } = layout
  const marked = await store.mark(
    { partitionKey: partitionKeyOf(repository.name, artifactDirectory), path },
    baseVersion,
  )
  if (!marked.ok) return marked
  const known = await facts.ofVersion(repository.name, artifactDirectory, baseVersion)
  if (!known.ok) return known
  const { files } = known.value
  const { mark, condition } = marked.value
  const isUnderWay =
    isRecent(existing, files, store.nowMs()) && !isNamed(files, mark) && !isInUse(files)
  if (!isUnderWay) return refuse(request, COMPLETE)
  if (!isOwn) return refuse(request, OF_ANOTHER)
  return ok([{ kind: 'check', sortKey: completeKey(artifactDirectory, baseVersion), condition }])
}

/** Reads the mark of the release that contains a file without a Maven name. */
export async function releaseMarkOf(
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
 * Whether a release has its POM and main file, and somebody else than its publisher has got one.
 */
export function isInUse(files: readonly FileFact[]): boolean {
  const readable = files.filter(({ quarantined }) => !quarantined)
  return isComplete(readable) && readable.some(({ isDownloaded }) => isDownloaded)
}

/** Whether the file's deploy may still be under way. `files` are all files of its version. */
export function isRecent(
  file: Pick<FileRecord, 'timeMs'>,
  files: readonly FileFact[],
  nowMs: number,
): boolean {
  const lastMs = newestTimeMs([file, ...files])
  return nowMs - lastMs < PAUSE_MS_MAX && nowMs - file.timeMs < DEPLOY_MS_MAX
}

const BUILD = 'SNAPSHOT builds never change'
const COMPLETE = 'releases are immutable'
const OF_ANOTHER = 'only its publisher may replace it'

function refuse(
  request: UploadOf<ArtifactPath | OtherPath>,
  why: string,
): { readonly ok: false; readonly error: Refusal } {
  return err(existsRefusal(request, why))
}

/** `why` says why the file cannot be replaced; the refusal adds what to do. */
export function existsRefusal(
  { repository: { name }, layout }: UploadOf<ArtifactPath | OtherPath>,
  why: string,
): Refusal {
  const quotedTarget =
    layout.kind === 'artifact'
      ? `${shellWord(versionName(layout.artifactDirectory, layout.baseVersion))} --modules`
      : shellWord(parentOf(layout.path))
  const advice =
    why === BUILD
      ? 'Deploy the SNAPSHOT version again to get a new build number.'
      : `Deploy a new version. If nobody uses this version, an administrator can delete it: aether delete ${quotedTarget} --repository ${shellWord(name)}`
  const detail = `'${name}' already has ${layout.path} with different content, and ${why}. ${advice}`
  const summary =
    why === BUILD
      ? 'deploy it again'
      : 'deploy a new version, or ask an administrator to delete this one'
  return { ...refusal('exists', detail), summary }
}
