import type { Digest } from '../../../base/ids.ts'
import type { MapOperation } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { CHECKSUM_ALGORITHMS, type ChecksumAlgorithm } from '../../model/checksum.ts'
import { artifactPath } from '../../model/coordinates.ts'
import { type ArtifactPath, type OtherPath, parseLayout } from '../../model/layout.ts'
import { isImmutable } from '../../model/media-type.ts'
import { isAmbiguous } from '../../model/metadata/file-kind.ts'
import { newestTimeMs } from '../../model/metadata/metadata.ts'
import { nextSnapshotBuild, timestampedVersion } from '../../model/metadata/snapshot-builds.ts'
import type { Refusal } from '../../model/refusal.ts'
import { readChecksum } from '../../store/content.ts'
import { partitionKeyOf, type RecordKey } from '../../store/partition-key.ts'
import { checkPrecondition } from '../../store/precondition.ts'
import { type EarlySums, earlySumsKey, type FileRecord, isQuarantined } from '../../store/record.ts'
import { recordOperations } from '../../store/record-operations.ts'
import type { ArtifactStore, StoredEarlySums, StoredFile } from '../../store/store.ts'
import type { NewFile } from '../admission.ts'
import { importedFields } from './imported-fields.ts'
import { ReplacedFile } from './replaced-file.ts'
import {
  checkReplacement,
  existsRefusal,
  PLAIN_REPLACEMENT,
  type Replacement,
} from './replacement.ts'
import type { ReplacementWait } from './replacement-wait.ts'
import type { Content } from './request-body.ts'
import type { DeployerParts, Stored, UploadOf } from './upload.ts'
import { readUploadedPom, rejectArchiveAsPom, type UploadedPom } from './uploaded-pom.ts'

type Received = {
  readonly request: UploadOf<ArtifactPath | OtherPath>
  /** The file at the path when the upload began. */
  readonly before: StoredFile | undefined
  readonly content: Content
  /** Checksums that came with the body. */
  readonly checksums: EarlySums | undefined
}

/** The action to take for a file, based on the records that were read. */
export type FilePlan =
  | {
      readonly kind: 'write'
      readonly stored: Stored
      readonly file: NewFile & { readonly record: FileRecord }
      readonly operations: readonly MapOperation[]
    }
  | { readonly kind: 'unchanged'; readonly stored: Stored }
  /** A concurrent upload of the literal SNAPSHOT name has taken the same build number. */
  | { readonly kind: 'build-taken' }

export type PlanAttempt = { readonly isFirstAttempt: boolean; readonly wait: ReplacementWait }

/** The path under which a file is stored, and its time. */
type Target = { readonly path: string; readonly timeMs: number }

/** The state on which a planned write is based. */
type ObservedState = {
  readonly existing: StoredFile | undefined
  readonly replacement: Replacement
  readonly storedSums: StoredEarlySums
  readonly timeMs: number
  readonly leftoversUntilMs: number | undefined
}

const NO_EARLY_SUMS: StoredEarlySums = { earlySums: {}, condition: 'absent' }

/** A file whose body has arrived, but whose record has not been written yet. */
export class PendingFile {
  readonly request: Received['request']
  /** Set once a record may refer to the content, which must then not be released. */
  keepsBlob = false
  readonly #parts: DeployerParts
  readonly #replaced: ReplacedFile
  #received: Received

  constructor(parts: DeployerParts, received: Received) {
    this.request = received.request
    this.#parts = parts
    this.#replaced = new ReplacedFile(parts.store, received.request)
    this.#received = received
  }

  /** Releases the content, unless a record may refer to it. Call it exactly once. */
  async releaseUnlessRecorded(): Promise<void> {
    if (!this.keepsBlob) await this.#parts.store.release(this.#received.content)
    await this.#replaced.settle(this.keepsBlob)
  }

  /**
   * Takes a new blob reference if a delayed write may still record the current one. Two records
   * must not share a reference, because removing either releases it. Returns false on failure.
   */
  async renewReference(): Promise<boolean> {
    const { content } = this.#received
    if (!this.keepsBlob || content.reference === undefined) return true
    const retained = await this.#parts.store.blobs.retain(content.sums.sha256)
    if (!retained.ok) return false
    const renewed = { ...content, reference: retained.value.reference }
    this.#received = { ...this.#received, content: renewed }
    this.keepsBlob = false
    return true
  }

  /**
   * Plans the write. Its operations are conditional on everything that was read, so the first
   * attempt can skip most reads and assume that nothing exists. A file with a literal SNAPSHOT name
   * joins `build`, if that is given. A replacement is planned again until its version is quiet.
   */
  async plan(attempt: PlanAttempt, build: string | undefined): Promise<Result<FilePlan, Refusal>> {
    const { isFirstAttempt, wait } = attempt
    const { store } = this.#parts
    const { request, before, content } = this.#received
    const target = await this.#chooseTarget(build)
    if (!target.ok) return target
    const { path, timeMs } = target.value
    const assumeAbsent = isFirstAttempt && before === undefined
    const found = assumeAbsent
      ? ok(undefined)
      : await readFileWithPrecondition(store, request, path)
    if (!found.ok) return found
    const existing = found.value
    const isPathAssigned = path !== request.path
    if (isPathAssigned && existing !== undefined) return ok({ kind: 'build-taken' })
    const checked = await this.#checkReplacement(existing, content.sums.sha256)
    if (!checked.ok) return checked
    if (checked.value === 'unchanged') {
      const allowed = this.checkUnchanged()
      return allowed.ok
        ? ok({ kind: 'unchanged', stored: { outcome: 'unchanged', path } })
        : allowed
    }
    const { release } = checked.value
    const mustBeLeftover = release && existing && request.actor.entryPoint === 'deploy'
    const leftovers = mustBeLeftover
      ? wait.findLeftovers(existing.record, release.files)
      : undefined
    if (leftovers === 'busy') {
      const paused = await wait.pause()
      return paused.ok ? this.plan(attempt, build) : paused
    }
    const storedSums = isFirstAttempt
      ? ok(NO_EARLY_SUMS)
      : await store.earlySums(placeOf(request, request.path))
    if (!storedSums.ok) return storedSums
    return this.#planWrite(placeOf(request, path), {
      existing,
      replacement: checked.value,
      storedSums: storedSums.value,
      timeMs,
      leftoversUntilMs: leftovers,
    })
  }

  /** Checks a file that needs no write, and so is not admitted. Its checksum may be blocked. */
  checkUnchanged(): Result<void, Refusal> {
    const { request, content } = this.#received
    return this.#parts.admission.check(request, request.layout, content.sums)
  }

  /**
   * Checks that the existing file may be replaced. Returns `unchanged` if the file has the same
   * bytes, and is a release file, a timestamped build or otherwise irreplaceable.
   */
  async #checkReplacement(
    existing: StoredFile | undefined,
    digest: Digest,
  ): Promise<Result<Replacement | 'unchanged', Refusal>> {
    if (existing === undefined) return ok(PLAIN_REPLACEMENT)
    const { record } = existing
    const isSame = record.sums.sha256 === digest && !isQuarantined(record)
    const hasFixedName = isImmutable(this.request.layout)
    if (isSame && hasFixedName) return ok('unchanged')
    const allowed = await checkReplacement(this.#parts, this.request, record)
    const isFixed = allowed.ok
      ? hasFixedName || allowed.value.release !== undefined
      : allowed.error.kind === 'exists'
    if (!isFixed || isQuarantined(record)) return allowed
    if (isSame) return ok('unchanged')
    // A file that appeared after this upload began is from a concurrent upload, which wins.
    const before = this.#received.before?.record
    const existedBefore =
      before?.timeMs === record.timeMs && before.sums.sha256 === record.sums.sha256
    return existedBefore ? allowed : err(existsRefusal(this.request, 'concurrent-upload'))
  }

  async #planWrite(
    place: RecordKey,
    { existing, replacement, storedSums, timeMs, leftoversUntilMs }: ObservedState,
  ): Promise<Result<FilePlan, Refusal>> {
    const { store } = this.#parts
    const { content, checksums } = this.#received
    const { path, actor, kind, layout, history, mayBeBuild } = this.request
    const pom = await this.#readPom(content)
    if (!pom.ok) return pom
    const needsKind = kind !== undefined && isAmbiguous(kind) && isSnapshotFile(layout)
    const checked = await this.#verifyChecksums(content, { ...storedSums.earlySums, ...checksums })
    if (!checked.ok) return checked
    const isTrashed = replacement.release !== undefined && existing !== undefined
    const toTrash = isTrashed ? await this.#replaced.prepare(existing) : ok([])
    if (!toTrash.ok) return toTrash
    const isPathAssigned = place.path !== path
    const newHistory = existing === undefined ? history : undefined
    // A replacement must not look like a leftover, even if this node's clock is behind.
    const earliestMs =
      leftoversUntilMs === undefined ? existing?.record.timeMs : leftoversUntilMs + 1
    const record: FileRecord = {
      sizeBytes: content.sizeBytes,
      timeMs: earliestMs === undefined ? timeMs : Math.max(store.nowMs(), earliestMs),
      inline: content.source.kind === 'inline',
      sums: content.sums,
      ...checked.value,
      publisher: actor.name,
      ...(pom.value === undefined ? {} : { packaging: pom.value.packaging }),
      ...(mayBeBuild && pom.value?.isProject ? { isBuilt: true } : {}),
      ...(isPathAssigned ? { assigned: true } : {}),
      ...(leftoversUntilMs === undefined ? {} : { leftoversUntilMs }),
      ...(needsKind ? { kind } : {}),
      ...(content.reference === undefined ? {} : { reference: content.reference }),
      ...(newHistory === undefined ? {} : importedFields(newHistory, store.nowMs())),
    }
    return ok({
      kind: 'write',
      stored: { outcome: existing === undefined ? 'created' : 'replaced', path: place.path },
      file: {
        layout: isPathAssigned ? parseLayout(place.path) : layout,
        record,
        replaces: existing?.record,
        keepsReplacedBlob: isTrashed,
      },
      operations: [
        ...recordOperations(place, record, content.source, existing),
        earlySumsOperation(path, storedSums),
        ...replacement.conditions,
        ...toTrash.value,
      ],
    })
  }

  /** Compares the content with the checksums that arrived before it or with it. */
  async #verifyChecksums(
    content: Content,
    earlySums: EarlySums,
  ): Promise<Result<Pick<FileRecord, 'verified' | 'mismatched'>, Refusal>> {
    const verified: ChecksumAlgorithm[] = []
    const mismatched: ChecksumAlgorithm[] = []
    for (const algorithm of CHECKSUM_ALGORITHMS) {
      const claimed = earlySums[algorithm]
      if (claimed === undefined) continue
      const { blobs } = this.#parts.store
      const actual = await readChecksum(blobs, content.source, content.sums, algorithm)
      if (!actual.ok) return actual
      if (actual.value === claimed) verified.push(algorithm)
      else mismatched.push(algorithm)
    }
    return ok({ verified, mismatched })
  }

  /**
   * Returns the path and time to store. A literal SNAPSHOT name gets a path in `build`, or in a new
   * build that is later than all others even if clocks differ. An imported date is never in the
   * future.
   */
  async #chooseTarget(build: string | undefined): Promise<Result<Target, Refusal>> {
    const { layout, repository, path, history } = this.request
    const { facts, store } = this.#parts
    const timeMs = Math.min(store.nowMs(), history?.deployedMs ?? Number.POSITIVE_INFINITY)
    if (layout.kind !== 'artifact' || layout.snapshot?.kind !== 'literal') {
      return ok({ path, timeMs })
    }
    const { artifactDirectory, baseVersion, coordinates } = layout
    const recentFacts = await facts.recent(repository.name, artifactDirectory, baseVersion)
    if (!recentFacts.ok) return recentFacts
    const { files } = recentFacts.value
    const version = build ?? timestampedVersion(baseVersion, nextSnapshotBuild(files, timeMs))
    return ok({
      path: artifactPath({ ...coordinates, version }),
      timeMs: Math.max(timeMs, newestTimeMs(files)),
    })
  }

  /** Parses a POM. Returns undefined for other files and malformed POMs. */
  async #readPom(content: Content): Promise<Result<UploadedPom | undefined, Refusal>> {
    const { layout, history } = this.request
    const isPom =
      layout.kind === 'artifact' &&
      layout.coordinates.extension === 'pom' &&
      layout.coordinates.classifier === undefined
    if (!isPom) return ok(undefined)
    const { blobs } = this.#parts.store
    const pom = await readUploadedPom(blobs, content)
    if (!pom.ok) return pom
    // An import copies whatever the other server has.
    if (pom.value === undefined && history === undefined) return rejectArchiveAsPom(blobs, content)
    return pom
  }
}

/**
 * Returns the operation that deletes the checksums that arrived before the file, or checks that
 * there are still none. It fails if another checksum has arrived since they were read.
 */
function earlySumsOperation(path: string, { condition }: StoredEarlySums): MapOperation {
  const sortKey = earlySumsKey(path)
  if (condition === 'absent') return { kind: 'check', sortKey, condition }
  return { kind: 'delete', sortKey, condition }
}

/**
 * Reads the current file, and returns an error if the request's precondition does not hold for it.
 */
export async function readFileWithPrecondition(
  store: ArtifactStore,
  request: UploadOf<ArtifactPath | OtherPath>,
  path: string,
): Promise<Result<StoredFile | undefined, Refusal>> {
  const found = await store.file(placeOf(request, path))
  if (!found.ok || request.precondition === undefined) return found
  const allowed = checkPrecondition(request.precondition, found.value?.record)
  return allowed.ok ? found : allowed
}

function placeOf(request: UploadOf<ArtifactPath | OtherPath>, path: string): RecordKey {
  return {
    partitionKey: partitionKeyOf(request.repository.name, request.layout.artifactDirectory),
    path,
  }
}

function isSnapshotFile(layout: ArtifactPath | OtherPath): boolean {
  return layout.kind === 'artifact' && layout.snapshot !== undefined
}
