import type { Digest } from '../../../base/ids.ts'
import type { Condition, MapOperation } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { isSameVersion } from '../../../base/write-version.ts'
import { CHECKSUM_ALGORITHMS, type ChecksumAlgorithm } from '../../model/checksum.ts'
import { artifactPath } from '../../model/coordinates.ts'
import type { ArtifactPath, OtherPath } from '../../model/layout.ts'
import { isImmutable } from '../../model/media-type.ts'
import { isAmbiguous } from '../../model/metadata/file-kind.ts'
import { newestTimeMs } from '../../model/metadata/metadata.ts'
import { nextSnapshotBuild, timestampedVersion } from '../../model/metadata/snapshot-builds.ts'
import { POM_BYTES_MAX, parsePom } from '../../model/pom.ts'
import { FILE_CONTENDED, type Refusal, storeRefusal } from '../../model/refusal.ts'
import { artifactChange } from '../../store/artifact-change.ts'
import { bytesOf, checksumOf, type Source } from '../../store/content.ts'
import { partitionKeyOf, type RecordKey } from '../../store/partition-key.ts'
import { checkPrecondition } from '../../store/precondition.ts'
import {
  bodyKey,
  type EarlySums,
  earlySumsKey,
  encodeRecord,
  type FileRecord,
  isQuarantined,
} from '../../store/record.ts'
import type { ArtifactStore, HeldSums, StoredFile } from '../../store/store.ts'
import { importedFields } from './imported-fields.ts'
import { isBlobLost, restoreBody } from './redeploy-repair.ts'
import { checkReplacement, existsRefusal } from './replacement.ts'
import { type Content, receiveBody, tooLarge } from './request-body.ts'
import type { DeployerParts, Stored, Upload, UploadOf } from './upload.ts'

/** The path under which a file is stored, and its time. */
type Target = { readonly path: string; readonly timeMs: number }

/** The state that a write was decided on. */
type Decided = {
  readonly existing: StoredFile | undefined
  /** Conditions that its version is still not complete. */
  readonly checks: readonly MapOperation[]
  readonly held: HeldSums
  readonly timeMs: number
}

const NO_EARLY_SUMS: HeldSums = { earlySums: {}, condition: 'absent' }

/** The upload of an artifact's file, or of a file outside the layout. */
export class FileUpload implements Upload {
  readonly #parts: DeployerParts
  readonly #request: UploadOf<ArtifactPath | OtherPath>
  /**
   * The file at the path when the upload began. A conditional write finds out whether it is still
   * there.
   */
  readonly #before: StoredFile | undefined
  /** Why that file cannot be replaced; then the upload has to have the same bytes. */
  readonly #refusal: Refusal | undefined
  /** A record may refer to the content from now on. */
  #mayBeRecorded = false

  private constructor(
    parts: DeployerParts,
    request: UploadOf<ArtifactPath | OtherPath>,
    before: StoredFile | undefined,
    refusal?: Refusal,
  ) {
    this.#parts = parts
    this.#request = request
    this.#before = before
    this.#refusal = refusal
  }

  /**
   * An existing release with another size is refused here; with the same size its bytes have to be
   * compared.
   */
  static async begin(
    parts: DeployerParts,
    request: UploadOf<ArtifactPath | OtherPath>,
  ): Promise<Result<Upload, Refusal>> {
    if (request.sizeBytes !== undefined && request.sizeBytes > parts.uploadBytesMax) {
      return err(tooLarge(parts.uploadBytesMax))
    }
    const found = await fileAt(parts.store, request, request.path)
    if (!found.ok) return found
    const existing = found.value?.record
    if (existing === undefined) {
      const fits = await parts.quotas.check(request.repository, request.sizeBytes ?? 0)
      return fits.ok ? ok(new FileUpload(parts, request, undefined)) : fits
    }
    const allowed = await checkReplacement(parts, request, existing)
    if (allowed.ok) return ok(new FileUpload(parts, request, found.value))
    const { sizeBytes, sha256 } = request
    const differs =
      allowed.error.kind !== 'exists' ||
      isQuarantined(existing) ||
      (sizeBytes !== undefined && sizeBytes !== existing.sizeBytes) ||
      (sha256 !== undefined && sha256 !== existing.sums.sha256)
    return differs ? allowed : ok(new FileUpload(parts, request, found.value, allowed.error))
  }

  async receive(body: AsyncIterable<Uint8Array>): Promise<Result<Stored, Refusal>> {
    const { store, uploadBytesMax } = this.#parts
    const { sizeBytes, path } = this.#request
    const before = this.#before
    const wasLost = before !== undefined && (await isBlobLost(store, before))
    const content = await receiveBody(body, store.blobs, {
      maxBytes: (this.#refusal && before?.record.sizeBytes) ?? uploadBytesMax,
      ...(sizeBytes === undefined ? {} : { sizeBytes }),
    })
    if (!content.ok)
      return err((content.error.kind === 'too-large' && this.#refusal) || content.error)
    const digest = content.value.sums.sha256
    if (before?.record.sums.sha256 === digest) {
      // Then the upload's reference is all that keeps the blob.
      this.#mayBeRecorded = wasLost
      const restored = await restoreBody(store, placeOf(this.#request, path), before, content.value)
      if (!restored.ok) return restored
    }
    if (this.#refusal === undefined) return this.commit(content.value)
    if (!this.#mayBeRecorded) await store.release(content.value)
    return this.#compare(digest, this.#refusal)
  }

  async #compare(digest: Digest, why: Refusal): Promise<Result<Stored, Refusal>> {
    const found = await fileAt(this.#parts.store, this.#request, this.#request.path)
    if (!found.ok) return found
    if (found.value?.record.sums.sha256 !== digest) return err(why)
    return ok({ outcome: 'unchanged', path: this.#request.path })
  }

  /** Stores the content, or releases it. `build` is as in `Deployer.beginTaken`. */
  async commit(content: Content, build?: string): Promise<Result<Stored, Refusal>> {
    const stored = await this.#store(content, build)
    const { store, remover } = this.#parts
    if (!this.#mayBeRecorded) await store.release(content)
    if (stored.ok) this.#audit(stored.value, content)
    const { layout, repository } = this.#request
    const isBuild = layout.kind === 'artifact' && layout.snapshot?.kind === 'literal'
    if (stored.ok && isBuild) {
      const { artifactDirectory, baseVersion, coordinates } = layout
      await remover.prune(repository, artifactDirectory, { ...coordinates, baseVersion })
    }
    return stored
  }

  #audit({ outcome, path }: Stored, { sums, sizeBytes }: Content): void {
    const { repository, publisher, from } = this.#request
    if (outcome === 'unchanged' || from === undefined) return
    const file = { repository: repository.name, path, sha256: sums.sha256, sizeBytes }
    this.#parts.audit.enqueue({
      by: publisher,
      from,
      action: 'deploy',
      detail: outcome === 'replaced' ? 'replaces a file' : undefined,
      ...artifactChange({ change: 'deployed', ...file }),
    })
  }

  /**
   * Writes the record under the condition that nothing it was decided on has changed, again until
   * that holds.
   */
  async #store(content: Content, build: string | undefined): Promise<Result<Stored, Refusal>> {
    const blocked = this.#parts.blocks.check(this.#request.layout, content.sums)
    if (blocked !== undefined) return err(blocked)
    const packaging = await this.#packagingOf(content)
    const claimed = placeOf(this.#request, this.#request.path)
    let wanted = build
    return retryOnConflict(FILE_CONTENDED, async (conflicts) => {
      const target = await this.#target(wanted)
      if (!target.ok) return target
      const { path, timeMs } = target.value
      const place = placeOf(this.#request, path)
      const isNew = conflicts === 0 && this.#before === undefined
      const found = isNew ? ok(undefined) : await fileAt(this.#parts.store, this.#request, path)
      if (!found.ok) return found
      const existing = found.value
      const isAssigned = path !== this.#request.path
      // Another upload of the literal name has got the same build meanwhile; this one needs the
      // next.
      if (isAssigned && existing !== undefined) {
        wanted = undefined
        return 'conflict'
      }
      const allowed = await this.#replace(existing, content.sums.sha256)
      if (!allowed.ok) return allowed
      if (allowed.value === 'unchanged') return ok({ outcome: 'unchanged', path })
      // Most files come before their checksums. A write that finds some changes nothing, and they
      // are read then.
      const earlySums =
        conflicts === 0 ? ok(NO_EARLY_SUMS) : await this.#parts.store.earlySums(claimed)
      if (!earlySums.ok) return earlySums
      const decided = { existing, checks: allowed.value, held: earlySums.value, timeMs }
      const written = await this.#write(place, content, packaging, decided)
      if (!written.ok) return written
      if (written.value !== 'written') return 'conflict'
      return ok({ outcome: existing === undefined ? 'created' : 'replaced', path })
    })
  }

  /**
   * The conditions for replacing the existing file; `unchanged` if it is a release with the same
   * bytes.
   */
  async #replace(
    existing: StoredFile | undefined,
    digest: Digest,
  ): Promise<Result<readonly MapOperation[] | 'unchanged', Refusal>> {
    if (existing === undefined) return ok([])
    const { record, version } = existing
    if (isImmutable(this.#request.layout) && !isQuarantined(record)) {
      if (record.sums.sha256 === digest) return ok('unchanged')
      // A file that was not there when this upload began was uploaded at the same time. The first
      // one wins.
      const isFound = this.#before !== undefined && isSameVersion(version, this.#before.version)
      if (!isFound) return err(existsRefusal(this.#request, 'they came at the same time'))
    }
    return checkReplacement(this.#parts, this.#request, record)
  }

  async #write(
    place: RecordKey,
    content: Content,
    packaging: string | undefined,
    { existing, checks, held, timeMs }: Decided,
  ): Promise<Result<'written' | 'changed', Refusal>> {
    const { store, tree, quotas, downloads, writes = store } = this.#parts
    const { repository, path, publisher, kind, layout, history } = this.#request
    const isCalled = kind !== undefined && isAmbiguous(kind) && isOfSnapshot(layout)
    const checked = await this.#check(content, held.earlySums)
    if (!checked.ok) return checked
    const record: FileRecord = {
      sizeBytes: content.sizeBytes,
      timeMs: existing === undefined ? timeMs : Math.max(store.nowMs(), existing.record.timeMs),
      inline: content.source.kind === 'inline',
      sums: content.sums,
      ...checked.value,
      publisher,
      ...(packaging === undefined ? {} : { packaging }),
      ...(place.path === path ? {} : { assigned: true }),
      ...(isCalled ? { kind } : {}),
      ...(content.reference === undefined ? {} : { reference: content.reference }),
      ...(history && existing === undefined && importedFields(history, store.nowMs())),
    }
    if (existing === undefined) {
      const added = await tree.add(repository.name, layout.artifactDirectory)
      if (!added.ok) return added
    }
    const addedBytes = record.sizeBytes - (existing?.record.sizeBytes ?? 0)
    const charged = await quotas.charge(repository, Math.max(0, addedBytes))
    if (!charged.ok) return charged
    const written = await writes.write(store.artifacts, place.partitionKey, [
      ...recordOperations(place, record, content.source, existing),
      earlySumsOperation(path, held),
      ...checks,
    ])
    if (written.ok) {
      this.#mayBeRecorded = true
      downloads.noteUse(place.partitionKey)
      if (existing !== undefined) await store.release(existing.record)
      await quotas.charge(repository, Math.min(0, addedBytes))
      return ok('written')
    }
    this.#mayBeRecorded = written.error.kind === 'outcome-unknown'
    if (!this.#mayBeRecorded) await quotas.charge(repository, -Math.max(0, addedBytes))
    return written.error.kind === 'conflict' ? ok('changed') : err(storeRefusal(written.error))
  }

  /** Compares the content with the checksums that arrived before it. */
  async #check(
    content: Content,
    earlySums: EarlySums,
  ): Promise<Result<Pick<FileRecord, 'verified' | 'mismatched'>, Refusal>> {
    const verified: ChecksumAlgorithm[] = []
    const mismatched: ChecksumAlgorithm[] = []
    for (const algorithm of CHECKSUM_ALGORITHMS) {
      const claimed = earlySums[algorithm]
      if (claimed === undefined) continue
      const { blobs } = this.#parts.store
      const actual = await checksumOf(blobs, content.source, content.sums, algorithm)
      if (!actual.ok) return actual
      if (actual.value === claimed) verified.push(algorithm)
      else mismatched.push(algorithm)
    }
    return ok({ verified, mismatched })
  }

  /**
   * The request's path and time. For a literal SNAPSHOT name, the path in `build`, or in a new
   * build that is later than all others by any clock. No history dates a file in the future.
   */
  async #target(build: string | undefined): Promise<Result<Target, Refusal>> {
    const { layout, repository, path, history } = this.#request
    const { facts, store } = this.#parts
    const timeMs = Math.min(store.nowMs(), history?.deployedMs ?? Number.POSITIVE_INFINITY)
    if (layout.kind !== 'artifact' || layout.snapshot?.kind !== 'literal') {
      return ok({ path, timeMs })
    }
    const known = await facts.of(repository.name, layout.artifactDirectory)
    if (!known.ok) return known
    const { baseVersion, coordinates } = layout
    const files = known.value.files.filter((file) => file.baseVersion === baseVersion)
    const version = build ?? timestampedVersion(baseVersion, nextSnapshotBuild(files, timeMs))
    return ok({
      path: artifactPath({ ...coordinates, version }),
      timeMs: Math.max(timeMs, newestTimeMs(files)),
    })
  }

  /**
   * What a POM says of its packaging; undefined for other files and for a POM that cannot be read.
   */
  async #packagingOf(content: Content): Promise<string | undefined> {
    const { layout } = this.#request
    const isPom =
      layout.kind === 'artifact' &&
      layout.coordinates.extension === 'pom' &&
      layout.coordinates.classifier === undefined
    if (!isPom || content.sizeBytes > POM_BYTES_MAX) return undefined
    const bytes = await bytesOf(this.#parts.store.blobs, content.source)
    const pom = bytes.ok ? parsePom(bytes.value) : bytes
    return pom.ok ? pom.value.packaging : undefined
  }
}

/** Writes the record with its body, if the existing one is still there. */
export function recordOperations(
  place: RecordKey,
  record: FileRecord,
  source: Source,
  existing: StoredFile | undefined,
): MapOperation[] {
  const { path } = place
  const condition: Condition = existing?.version ?? 'absent'
  const operations: MapOperation[] = [
    { kind: 'put', sortKey: path, value: encodeRecord(record), condition },
  ]
  if (source.kind === 'inline') {
    operations.push({ kind: 'put', sortKey: bodyKey(path), value: source.bytes })
  } else if (existing?.record.inline) {
    operations.push({ kind: 'delete', sortKey: bodyKey(path) })
  }
  return operations
}

/** Removes the checksums that were read, and fails if another one has arrived since. */
function earlySumsOperation(path: string, { condition }: HeldSums): MapOperation {
  const sortKey = earlySumsKey(path)
  if (condition === 'absent') return { kind: 'check', sortKey, condition }
  return { kind: 'delete', sortKey, condition }
}

/** The current file; refuses when the request's condition does not hold for it. */
async function fileAt(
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

function isOfSnapshot(layout: ArtifactPath | OtherPath): boolean {
  return layout.kind === 'artifact' && layout.snapshot !== undefined
}
