/** Replaces the set of advisories as a whole, or not at all. */
import type { Updated } from '../../../api-types/advisory-methods.ts'
import type { Digest } from '../../../base/ids.ts'
import type { BlobExpectation } from '../../../base/port.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import { showCount } from '../../../base/text.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { AdvisoryStore } from './advisory-store.ts'
import { OsvExport } from './osv-export.ts'
import { type KeptBlob, SET_KEY, type SetRecord, statusOf } from './records.ts'
import { type BuiltIndex, buildIndex, type IndexRun } from './set-index.ts'

/** Fifty times OSV's export for Maven. */
const EXPORT_BYTES_MAX = 512 * 1_024 * 1_024

/** Advisories are withdrawn one by one. A set that has lost more than this share is a mistake. */
const SHRINK_SHARE_MAX = 0.5

/** Each update holds its index in memory, so they take turns. */
const UPDATES_WAITING_MAX = 2

export type NewSet = Pick<SetRecord, 'source' | 'origin'> & {
  readonly bytes: AsyncIterable<Uint8Array>
  /** Of an export that was announced, as in a bundle. */
  readonly digest?: Digest | undefined
  /** When it was known to be current; by default now. */
  readonly checkedMs?: number | undefined
  /** Takes it even if it is much smaller than the current set. */
  readonly force?: boolean | undefined
}

export type UpdateRun = Omit<IndexRun, 'sleep'>

export type SetUpdateOptions = {
  readonly advisories: AdvisoryStore
  readonly store: ArtifactStore
  readonly sleep: (ms: number) => Promise<void>
}

export class SetUpdate {
  readonly #options: SetUpdateOptions
  readonly #turns = new Semaphore(1, UPDATES_WAITING_MAX)

  constructor(options: SetUpdateOptions) {
    this.#options = options
  }

  /** After a refusal other than `outcome-unknown` the previous set is still in force. */
  async replace(given: NewSet, run: UpdateRun): Promise<Result<Updated, Refusal>> {
    const kept: KeptBlob[] = []
    const updated = (await this.#turns.take(() => this.#replace(given, run, kept))) ?? err(BUSY)
    if (!updated.ok && updated.error.kind !== 'outcome-unknown') await this.release(kept)
    // So that the caller's next question is answered by the new set.
    if (updated.ok) await this.#options.advisories.current()
    return updated
  }

  /** Notes that the source has nothing newer than the set with this export. */
  async confirm(digest: Digest): Promise<Result<Updated, Refusal>> {
    const changed = await this.change((set) =>
      set?.archive.digest === digest
        ? ok({ ...set, checkedMs: this.#options.store.nowMs() })
        : err(BUSY),
    )
    return changed.ok ? ok(this.#outcome(changed.value, 0)) : changed
  }

  /** Writes what `change` makes of the set's record, and releases the blobs that it drops. */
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

  async release(blobs: readonly KeptBlob[]): Promise<void> {
    const { store } = this.#options
    for (const { digest, reference } of blobs) await store.blobs.release(digest, reference)
  }

  async #replace(
    given: NewSet,
    { signal, progress }: UpdateRun,
    kept: KeptBlob[],
  ): Promise<Result<Updated, Refusal>> {
    const { store, sleep } = this.#options
    const expected = { maxBytes: EXPORT_BYTES_MAX, ...(given.digest && { digest: given.digest }) }
    const archive = await this.#put(given.bytes, expected, kept)
    if (!archive.ok) return archive
    const files = new OsvExport(store.blobs, archive.value, true)
    const built = await buildIndex(files, { signal, progress, sleep })
    if (!built.ok) return built
    if (built.value.records === 0) return err(withoutRecords(built.value))
    const index = await this.#put(each(built.value.blocks), {}, kept)
    if (!index.ok) return index

    const { records, newestMs, attribution, unreadable } = built.value
    const nowMs = store.nowMs()
    const changed = await this.change((before) => {
      if (before !== undefined && !given.force && records < before.records * SHRINK_SHARE_MAX) {
        const detail =
          `The file has only ${showCount(records, 'advisory', 'advisories')}, ` +
          `and the current set has ${before.records}. To load it anyway, add --force.`
        return err(refusal('policy', detail))
      }
      const isSame = before?.archive.digest === archive.value.digest
      return ok({
        archive: archive.value,
        index: index.value,
        baseline: before?.baseline ?? (isSame ? undefined : before?.index),
        source: given.source,
        origin: given.origin,
        records,
        attribution,
        newestMs: Math.min(newestMs, nowMs),
        updatedMs: isSame ? before.updatedMs : nowMs,
        checkedMs: given.checkedMs ?? nowMs,
      })
    })
    return changed.ok ? ok(this.#outcome(changed.value, unreadable)) : changed
  }

  #outcome({ before, after }: Change, unreadable: number): Updated {
    return {
      advisories: statusOf(after, this.#options.advisories.records.download?.value),
      isChanged: before?.archive.digest !== after.archive.digest,
      previousRecords: before?.records,
      unreadable,
    }
  }

  async #put(
    bytes: AsyncIterable<Uint8Array>,
    expected: BlobExpectation,
    kept: KeptBlob[],
  ): Promise<Result<KeptBlob, Refusal>> {
    const put = await this.#options.store.blobs.put(bytes, expected)
    if (put.ok) {
      const { digest, reference, sizeBytes } = put.value
      kept.push({ digest, reference, sizeBytes })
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
        return err(storeRefusal({ kind: 'unavailable', reason: put.error.reason }))
      default:
        return err(storeRefusal(put.error))
    }
  }
}

type Change = { readonly before: SetRecord | undefined; readonly after: SetRecord }

const BUSY = refusal('unavailable', 'Another advisory update is in progress. Try again.')

function withoutRecords({ unreadable }: BuiltIndex): Refusal {
  const others =
    unreadable === 0 ? '' : ` (skipped ${showCount(unreadable, 'file')} of another format)`
  return refusal('invalid', `It contains no Maven advisories${others}.`)
}

function blobsOf(set: SetRecord | undefined): KeptBlob[] {
  return [set?.archive, set?.index, set?.baseline].filter((blob) => blob !== undefined)
}

async function* each(blocks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* blocks
}
