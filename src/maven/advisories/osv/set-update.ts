/** Replaces the advisory set atomically. */
import type { AdvisoryUpdate } from '../../../api-types/advisory-methods.ts'
import type { Digest } from '../../../base/ids.ts'
import type { BlobExpectation } from '../../../base/port.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import { showCount } from '../../../base/text.ts'
import type { Log } from '../../../slice/index.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { AdvisoryStore } from './advisory-store.ts'
import { OsvExport } from './osv-export.ts'
import { type RetainedBlob, SET_KEY, type SetRecord, statusOf } from './records.ts'
import { type BuiltIndex, buildIndex, type IndexRun } from './set-index.ts'

/** Size limit of an export, fifty times that of OSV's Maven export. */
const EXPORT_BYTES_MAX = 512 * 1_024 * 1_024

/**
 * Smallest size of a new set, as a share of the current records. A smaller set is presumably a
 * mistake, because advisories are withdrawn only one by one.
 */
const RECORDS_SHARE_MIN = 0.5

/** Limit on queued updates. They run one at a time, because each holds its index in memory. */
const UPDATES_WAITING_MAX = 2

export type NewSet = Pick<SetRecord, 'source' | 'origin'> & {
  readonly bytes: AsyncIterable<Uint8Array>
  /** Expected digest of the export, if it is known in advance, as for a bundle. */
  readonly digest?: Digest | undefined
  /** Time at which the export was known to be up to date. Defaults to the current time. */
  readonly checkedMs?: number | undefined
  /** Accepts the export even if it is much smaller than the current set. */
  readonly force?: boolean | undefined
}

export type UpdateRun = Omit<IndexRun, 'sleep'>

export type SetUpdateOptions = {
  readonly advisories: AdvisoryStore
  readonly store: ArtifactStore
  readonly log: Log
  readonly sleep: (ms: number) => Promise<void>
}

export class SetUpdate {
  readonly #options: SetUpdateOptions
  readonly #updateSlots = new Semaphore(1, UPDATES_WAITING_MAX)

  constructor(options: SetUpdateOptions) {
    this.#options = options
  }

  /**
   * Replaces the set. After any error except `outcome-unknown`, the previous set remains in use.
   */
  async replace(newSet: NewSet, run: UpdateRun): Promise<Result<AdvisoryUpdate, Refusal>> {
    const storedBlobs: RetainedBlob[] = []
    const outcome = await this.#updateSlots.run(() => this.#replace(newSet, run, storedBlobs))
    const updated = outcome ?? err(BUSY)
    if (!updated.ok && updated.error.kind !== 'outcome-unknown') await this.release(storedBlobs)
    // Load the new set, so that the caller's next request already uses it.
    if (updated.ok) await this.#options.advisories.current()
    return updated
  }

  /** Records that the source has nothing newer than the export with this digest. */
  async confirm(digest: Digest): Promise<Result<AdvisoryUpdate, Refusal>> {
    const changed = await this.change((set) =>
      set?.archive.digest === digest
        ? ok({ ...set, checkedMs: this.#options.store.nowMs() })
        : err(BUSY),
    )
    return changed.ok ? ok(this.#describeChange(changed.value)) : changed
  }

  /** Updates the set record through `change`, and releases the blobs that it stops referencing. */
  change(
    change: (set: SetRecord | undefined) => Result<SetRecord, Refusal>,
  ): Promise<Result<Change, Refusal>> {
    const { advisories } = this.#options
    return retryOnConflict(err(BUSY), async () => {
      const records = await advisories.read()
      if (!records.ok) return records
      const { value: before, revision = 'absent' as const } = records.value.set ?? {}
      const after = change(before)
      if (!after.ok) return after
      const written = await advisories.write(
        [{ kind: 'put', key: SET_KEY, value: JSON.stringify(after.value) }],
        [{ key: SET_KEY, revision }],
      )
      if (!written.ok) return written
      if (!written.value) return 'conflict'
      const inUse = new Set(blobsOf(after.value).map(({ reference }) => reference))
      await this.release(blobsOf(before).filter(({ reference }) => !inUse.has(reference)))
      return ok({ before, after: after.value })
    })
  }

  async release(blobs: readonly RetainedBlob[]): Promise<void> {
    const { store } = this.#options
    for (const { digest, reference } of blobs) await store.blobs.release(digest, reference)
  }

  async #replace(
    newSet: NewSet,
    { signal, progress }: UpdateRun,
    storedBlobs: RetainedBlob[],
  ): Promise<Result<AdvisoryUpdate, Refusal>> {
    const { store, sleep, log } = this.#options
    const expected = { maxBytes: EXPORT_BYTES_MAX, ...(newSet.digest && { digest: newSet.digest }) }
    const archive = await this.#put(newSet.bytes, expected, storedBlobs)
    if (!archive.ok) return archive
    const readsAhead = true
    const osvExport = new OsvExport(store.blobs, archive.value, readsAhead)
    const built = await buildIndex(osvExport, { signal, progress, sleep })
    if (!built.ok) return built
    if (built.value.records === 0) return err(noAdvisoriesError(built.value))
    const index = await this.#put(streamBlocks(built.value.blocks), {}, storedBlobs)
    if (!index.ok) return index

    const { records, newestMs, attribution, unreadable, problems } = built.value
    const nowMs = store.nowMs()
    const changed = await this.change((before) => {
      const isTooSmall = before !== undefined && records < before.records * RECORDS_SHARE_MIN
      if (isTooSmall && !newSet.force) {
        const detail =
          `The file has only ${showCount(records, 'advisory', 'advisories')}, ` +
          `and the current set has ${before.records}. To load it anyway, add --force.`
        return err(refusal('policy', detail))
      }
      const isSameExport = before?.archive.digest === archive.value.digest
      const replacedIndex = isSameExport ? undefined : before?.index
      return ok({
        archive: archive.value,
        index: index.value,
        // An existing baseline stays, because its alerts have not been sent yet.
        baseline: before?.baseline ?? replacedIndex,
        source: newSet.source,
        origin: newSet.origin,
        records,
        attribution,
        newestMs: Math.min(newestMs, nowMs),
        updatedMs: isSameExport ? before.updatedMs : nowMs,
        checkedMs: newSet.checkedMs ?? nowMs,
      })
    })
    if (!changed.ok) return changed
    if (problems.length > 0) log.warn({ problems }, 'some advisories could not be read')
    return ok({ ...this.#describeChange(changed.value), unreadable, problems: [...problems] })
  }

  #describeChange({ before, after }: Change): AdvisoryUpdate {
    return {
      advisories: statusOf(after, this.#options.advisories.records.download?.value),
      isChanged: before?.archive.digest !== after.archive.digest,
      previousRecords: before?.records,
      unreadable: 0,
    }
  }

  async #put(
    bytes: AsyncIterable<Uint8Array>,
    expected: BlobExpectation,
    storedBlobs: RetainedBlob[],
  ): Promise<Result<RetainedBlob, Refusal>> {
    const put = await this.#options.store.blobs.put(bytes, expected)
    if (put.ok) {
      const { digest, reference, sizeBytes } = put.value
      storedBlobs.push({ digest, reference, sizeBytes })
      return ok({ digest, reference, sizeBytes })
    }
    switch (put.error.kind) {
      case 'too-large':
        return err(refusal('too-large', `It is larger than ${showBytes(EXPORT_BYTES_MAX)}.`))
      case 'interrupted':
        return err(refusal('invalid', `It is truncated: ${put.error.reason}.`))
      case 'digest-mismatch':
      case 'size-mismatch':
        return err(refusal('invalid', 'The file was damaged in transit.'))
      case 'outcome-unknown':
        // Only the blob's outcome is unknown. The set is certainly unchanged.
        return err(storeRefusal({ kind: 'unavailable', reason: put.error.reason }))
      default:
        return err(storeRefusal(put.error))
    }
  }
}

type Change = { readonly before: SetRecord | undefined; readonly after: SetRecord }

const BUSY = refusal('unavailable', 'Another advisory update is in progress. Try again.')

function noAdvisoriesError({ problems: [first] }: BuiltIndex): Refusal {
  return refusal('invalid', `It contains no Maven advisories${first ? ` (${first})` : ''}.`)
}

function blobsOf(set: SetRecord | undefined): RetainedBlob[] {
  return [set?.archive, set?.index, set?.baseline].filter((blob) => blob !== undefined)
}

async function* streamBlocks(blocks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* blocks
}
