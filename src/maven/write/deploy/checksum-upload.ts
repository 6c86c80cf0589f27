import { text } from '../../../base/bytes.ts'
import type { Condition, MapOperation } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { hasMetConflict, retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { CHECKSUM_FILE_BYTES_MAX, parseChecksumFile } from '../../model/checksum.ts'
import { isNamed } from '../../model/completeness.ts'
import type { ArtifactPath, ChecksumPath, OtherPath } from '../../model/layout.ts'
import { literalUploads } from '../../model/metadata/snapshot-builds.ts'
import { FILE_CONTENDED, type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import { readChecksum } from '../../store/content.ts'
import { partitionKeyOf, type RecordKey } from '../../store/partition-key.ts'
import { earlySumsKey, encodeEarlySums, encodeRecord, type FileRecord } from '../../store/record.ts'
import type { StoredFile } from '../../store/store.ts'
import { readRelease } from '../../store/stored-release.ts'
import { isSettled, readReleaseMark } from './replacement.ts'
import { readBody } from './request-body.ts'
import type { DeployerParts, Stored, Upload, UploadOf } from './upload.ts'

/**
 * The upload of a checksum file. The server serves the checksums that it computes, so the uploaded
 * checksum is only compared. Maven ignores the rejection of a checksum, so a mismatch during a
 * deploy also quarantines the file: it is hidden from readers.
 */
export class ChecksumUpload implements Upload {
  readonly #parts: DeployerParts
  readonly #request: UploadOf<ChecksumPath>

  constructor(parts: DeployerParts, request: UploadOf<ChecksumPath>) {
    this.#parts = parts
    this.#request = request
  }

  async receive(body: AsyncIterable<Uint8Array>): Promise<Result<Stored, Refusal>> {
    const { target, algorithm } = this.#request.layout
    const bytes = await readBody(body, CHECKSUM_FILE_BYTES_MAX)
    if (!bytes.ok) return bytes
    // The server generates metadata and its checksums, so there is nothing to compare.
    if (target.kind === 'metadata') return ok({ outcome: 'unchanged', path: target.path })
    const claimed = parseChecksumFile(checksumText(bytes.value), algorithm)
    if (!claimed.ok) return err(refusal('invalid', claimed.error.detail))
    return retryOnConflict(FILE_CONTENDED, async (conflicts) => {
      const done = await this.#apply(target, claimed.value, conflicts === 0)
      if (!done.ok) return done
      return done.value === 'conflict' ? 'conflict' : ok(done.value)
    })
  }

  async #apply(
    target: ArtifactPath | OtherPath,
    claimed: string,
    isFirstAttempt: boolean,
  ): Promise<Result<Stored | 'conflict', Refusal>> {
    const places = await this.#findCandidateKeys(target)
    if (!places.ok) return places
    const [place, ...earlier] = places.value
    const local = isFirstAttempt ? await this.#parts.store.localFile(place) : undefined
    // The local record may be stale, so it is used only for a write that is conditional on it.
    if (local && this.#isFirstMatch(local.record, claimed)) {
      return this.#writeMatch(place, local, claimed)
    }
    const found = await this.#parts.store.file(place)
    if (!found.ok) return found
    if (found.value === undefined) return this.#storeEarlySum(place, claimed)
    const actual = await this.#readActualChecksum(place, found.value)
    if (!actual.ok) return actual
    if (actual.value === claimed) return this.#recordMatch(place, found.value, claimed)
    const earlierBuild = await this.#findEarlierBuild(earlier, claimed)
    if (!earlierBuild.ok) return earlierBuild
    if (earlierBuild.value !== undefined) return this.#recordMatch(...earlierBuild.value, claimed)
    const mismatch = `The ${this.#request.layout.algorithm} of ${place.path} is ${actual.value}, not ${claimed}.`
    return this.#rejectMismatch(target, place, found.value, mismatch)
  }

  /**
   * Stores a checksum whose file has not arrived yet, because parallel clients and proxies reorder
   * requests. The file is checked against it on arrival.
   */
  async #storeEarlySum(
    place: RecordKey,
    claimed: string,
  ): Promise<Result<Stored | 'conflict', Refusal>> {
    const storedSums = await this.#parts.store.earlySums(place)
    if (!storedSums.ok) return storedSums
    const { earlySums, condition } = storedSums.value
    const value = encodeEarlySums({ ...earlySums, [this.#request.layout.algorithm]: claimed })
    return this.#write(place, 'created', [
      { kind: 'check', sortKey: place.path, condition: 'absent' },
      { kind: 'put', sortKey: earlySumsKey(place.path), value, condition },
    ])
  }

  #isFirstMatch({ verified, sums }: FileRecord, claimed: string): boolean {
    return verified.length === 0 && sums[this.#request.layout.algorithm] === claimed
  }

  /** Records that a checksum has matched. */
  async #recordMatch(
    place: RecordKey,
    { record, version }: StoredFile,
    sum: string,
  ): Promise<Result<Stored | 'conflict', Refusal>> {
    const { algorithm } = this.#request.layout
    // Skip the write if the file is already verified and this checksum is stored.
    const isRecorded = record.verified.length > 0 && record.sums[algorithm] !== undefined
    if (isRecorded && !record.mismatched.includes(algorithm)) {
      const outcome = record.verified.includes(algorithm) ? 'unchanged' : 'created'
      return ok({ outcome, path: place.path })
    }
    return this.#writeMatch(place, { record, version }, sum)
  }

  #writeMatch(
    place: RecordKey,
    { record, version }: StoredFile,
    sum: string,
  ): Promise<Result<Stored | 'conflict', Refusal>> {
    const { algorithm } = this.#request.layout
    const sums = { ...record.sums, [algorithm]: sum }
    const verified = [...record.verified.filter((other) => other !== algorithm), algorithm]
    const mismatched = record.mismatched.filter((other) => other !== algorithm)
    return this.#write(place, 'created', [
      putRecord(place, { ...record, sums, verified, mismatched }, version),
    ])
  }

  async #rejectMismatch(
    target: ArtifactPath | OtherPath,
    place: RecordKey,
    { record, version }: StoredFile,
    mismatch: string,
  ): Promise<Result<Stored | 'conflict', Refusal>> {
    const { algorithm } = this.#request.layout
    const isSafe = await this.#isSafeFromQuarantine(target, record)
    if (!isSafe.ok) return isSafe
    if (isSafe.value) return err(refusal('mismatch', `${mismatch} Nothing was changed.`))
    const quarantined = { ...record, mismatched: [...new Set([...record.mismatched, algorithm])] }
    const written = await this.#write(place, 'created', [putRecord(place, quarantined, version)])
    if (!written.ok || written.value === 'conflict') return written
    return err(
      refusal(
        'mismatch',
        `${mismatch} The file is hidden until it is uploaded again or its checksum is corrected.`,
      ),
    )
  }

  /**
   * Reports whether a wrong checksum must leave the file visible, and fail only its own request.
   * Examples are a file that has matched a checksum before, another publisher's file, and a file of
   * a complete release.
   */
  async #isSafeFromQuarantine(
    target: ArtifactPath | OtherPath,
    record: FileRecord,
  ): Promise<Result<boolean, Refusal>> {
    const isVerified = record.verified.length > 0
    const isOwnFile = record.publisher === this.#request.actor.name
    if (isVerified || !isOwnFile) return ok(true)
    if (record.publication !== undefined) return ok(true)
    const { store } = this.#parts
    const { name } = this.#request.repository
    const release = await readRelease(this.#parts, name, target)
    if (!release.ok) return release
    if (release.value !== undefined) return ok(isSettled(record, release.value, store.nowMs()))
    if (target.kind === 'artifact') return ok(false)
    const mark = await readReleaseMark(store, name, target)
    return mark.ok ? ok(isNamed([record], mark.value)) : mark
  }

  async #readActualChecksum(
    place: RecordKey,
    stored: StoredFile,
  ): Promise<Result<string, Refusal>> {
    const { algorithm } = this.#request.layout
    const { record } = stored
    const storedSum = record.sums[algorithm]
    if (storedSum !== undefined) return ok(storedSum)
    const { store } = this.#parts
    const source = await store.readSource(place, stored)
    if (!source.ok) return source
    return readChecksum(store.blobs, source.value, record.sums, algorithm)
  }

  /**
   * Finds the earlier build that the checksum belongs to. This happens if another upload of the
   * same literal SNAPSHOT name came between a file and its checksum. Builds that already have their
   * checksum are skipped: the checksum then belongs to a later upload of the same bytes, which was
   * damaged in transit.
   */
  async #findEarlierBuild(
    earlier: readonly RecordKey[],
    claimed: string,
  ): Promise<Result<readonly [RecordKey, StoredFile] | undefined, Refusal>> {
    const { actor, layout } = this.#request
    for (const place of earlier) {
      const found = await this.#parts.store.file(place)
      if (!found.ok) return found
      if (found.value === undefined) continue
      const { record } = found.value
      if (record.publisher !== actor.name) continue
      if (record.verified.includes(layout.algorithm)) continue
      const actual = await this.#readActualChecksum(place, found.value)
      if (!actual.ok) return actual
      if (actual.value === claimed) return ok([place, found.value])
    }
    return ok(undefined)
  }

  /**
   * Returns the record keys that the file may have. A literal SNAPSHOT upload is stored under a
   * build, usually the newest, which is listed first.
   */
  async #findCandidateKeys(
    target: ArtifactPath | OtherPath,
  ): Promise<Result<readonly [RecordKey, ...RecordKey[]], Refusal>> {
    const { name } = this.#request.repository
    const placeOf = (path: string): RecordKey => ({
      partitionKey: partitionKeyOf(name, target.artifactDirectory),
      path,
    })
    if (target.kind !== 'artifact' || target.snapshot?.kind !== 'literal') {
      return ok([placeOf(target.path)])
    }
    const facts = await this.#parts.facts.recent(name, target.artifactDirectory, target.baseVersion)
    if (!facts.ok) return facts
    const [newest, ...earlier] = literalUploads(facts.value.files, target)
    return ok([
      placeOf(newest?.path ?? target.path),
      ...earlier.map((build) => placeOf(build.path)),
    ])
  }

  async #write(
    place: RecordKey,
    outcome: Stored['outcome'],
    operations: readonly MapOperation[],
  ): Promise<Result<Stored | 'conflict', Refusal>> {
    const { store } = this.#parts
    const written = await store.write(store.artifacts, place.partitionKey, operations)
    if (written.ok) return ok({ outcome, path: place.path })
    return hasMetConflict(written.error) ? ok('conflict') : err(storeRefusal(written.error))
  }
}

function putRecord(place: RecordKey, record: FileRecord, condition: Condition): MapOperation {
  return { kind: 'put', sortKey: place.path, value: encodeRecord(record), condition }
}

/**
 * Decodes a checksum file, which must be ASCII. Returns '' for invalid UTF-8, so that the checksum
 * parser reports the error.
 */
export function checksumText(bytes: Uint8Array): string {
  try {
    return text(bytes)
  } catch {
    return ''
  }
}
