import { boundedMap } from '../../../base/bounded-map.ts'
import type { MonotonicClock } from '../../../base/clock.ts'
import { err } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import type { RecentFilesQuery, RecentFilesReport } from '../../../slice/index.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { budgeted } from '../../store/heap-budget.ts'
import type { RecordKey } from '../../store/partition-key.ts'
import type { FileRecord } from '../../store/record.ts'
import type { ArtifactStore } from '../../store/store.ts'

const HOUR_MS = 60 * 60_000

/** Age up to which a publisher can take back a file. It covers a failure in a nightly job. */
export const TAKE_BACK_HOURS = 24

/** Age up to which downloads are remembered. It has a margin, because node clocks differ. */
const REMEMBERED_MS = (TAKE_BACK_HOURS + 1) * HOUR_MS

/** Limit on each list, enough for a thousand modules a day. What is forgotten cannot be taken back. */
const FILES_MAX = 20_000

const HELD: Refusal = {
  ...refusal('unavailable', 'The publisher is taking this release back. Try again.'),
  retryAfterS: 2,
}

type RecentFilesParts = {
  readonly store: ArtifactStore
  readonly monotonic: Pick<MonotonicClock, 'nowMs'>
  /** Returns a number that changes when a node joins or leaves. */
  readonly membershipEpoch: () => number | undefined
}

type Upload = {
  readonly wallMs: number
  readonly monotonicMs: number
  readonly epoch: number | undefined
}

/** Names one upload of a file. A file that is deployed again gets another name. */
export function uploadName({ partitionKey, path }: RecordKey, { timeMs }: FileRecord): string {
  return `${timeMs} ${partitionKey} ${path}`
}

/**
 * Remembers the young release files that this process has accepted from their publishers, and those
 * that it has handed out. It is this node's part of a take-back; see `write/trash/take-back.ts`.
 */
export class RecentFiles {
  readonly #parts: RecentFilesParts
  readonly #startedMs: number
  readonly #filesMax = budgeted('recentFiles', FILES_MAX)
  readonly #uploads = boundedMap<string, Upload>(this.#filesMax)
  /** The dates of the files that were handed out, in the order of their first use. */
  readonly #handedOut = new Map<string, number>()
  /** The files that were reported as unused, and are handed out only after a confirmed read. */
  readonly #promised = boundedMap<string, true>(this.#filesMax)
  /** Files up to this date are not tracked. It never decreases, whatever the clock does. */
  #oldMs: number
  /** Files up to this date may have been dropped from `#handedOut`. */
  #forgottenMs = 0

  constructor(parts: RecentFilesParts) {
    this.#parts = parts
    this.#startedMs = parts.monotonic.nowMs()
    this.#oldMs = parts.store.nowMs() - REMEMBERED_MS
  }

  /** Notes a publisher's upload. Call it before the record is written. */
  noteUpload(place: RecordKey, record: FileRecord): void {
    if (isUntracked(place)) return
    const { store, monotonic, membershipEpoch } = this.#parts
    this.#uploads.set(uploadName(place, record), {
      wallMs: store.wallMs(),
      monotonicMs: monotonic.nowMs(),
      epoch: membershipEpoch(),
    })
  }

  /** Notes that a file's bytes leave the repository, without I/O. If false, await `handOut`. */
  tryHandOut(place: RecordKey, record: FileRecord): boolean {
    if (record.hold !== undefined) return false
    if (record.timeMs <= this.#oldMs || record.origin !== undefined) return true
    if (isUntracked(place)) return true
    const name = uploadName(place, record)
    this.#note(name, record)
    return !this.#promised.has(name)
  }

  /** Like `tryHandOut`, but also ends an expired hold. Returns an error if the file may not leave. */
  async handOut(place: RecordKey, record: FileRecord): Promise<Refusal | undefined> {
    if (this.tryHandOut(place, record)) return undefined
    const { store } = this.#parts
    const isHeld = ({ hold }: FileRecord) => hold !== undefined && store.nowMs() < hold.untilMs
    if (isHeld(record)) return HELD
    // A later take-back finds this note, and the read below finds the hold of an earlier one.
    const name = uploadName(place, record)
    this.#note(name, record)
    const checked = await retryOnConflict(err(HELD), async () => {
      const found = await store.file(place)
      if (!found.ok) return found
      const current = found.value?.record
      if (current?.timeMs !== record.timeMs || isHeld(current)) return err(HELD)
      if (current.hold === undefined) return found
      const ended = await endHold(store, place, current.hold.id)
      return ended.ok ? 'conflict' : ended
    })
    if (!checked.ok) return checked.error
    this.#promised.delete(name)
    return undefined
  }

  report({ files, areHeld }: RecentFilesQuery): RecentFilesReport {
    const { store, monotonic, membershipEpoch } = this.#parts
    const nowMs = monotonic.nowMs()
    const epoch = membershipEpoch()
    const unknownMs = Math.max(this.#oldMs, this.#forgottenMs)
    const isHandedOut = files.some(({ name }) => this.#handedOut.has(name))
    if (areHeld && !isHandedOut) for (const { name } of files) this.#promised.set(name, true)
    const uploads = files.flatMap(({ name }) => {
      const upload = this.#uploads.get(name)
      if (upload === undefined) return []
      // The monotonic clock stops while a machine is suspended.
      const ageMs = Math.max(nowMs - upload.monotonicMs, store.wallMs() - upload.wallMs)
      return { name, ageMs, epoch: upload.epoch }
    })
    const hasForgotten =
      files.length > this.#filesMax || files.some(({ timeMs }) => timeMs <= unknownMs)
    return { isHandedOut, hasForgotten, uptimeMs: nowMs - this.#startedMs, epoch, uploads }
  }

  #note(name: string, { timeMs }: FileRecord): void {
    if (this.#handedOut.has(name)) return
    this.#handedOut.set(name, timeMs)
    this.#oldMs = Math.max(this.#oldMs, this.#parts.store.nowMs() - REMEMBERED_MS)
    for (const [first, firstMs] of this.#handedOut) {
      if (firstMs > this.#oldMs && this.#handedOut.size <= this.#filesMax) break
      this.#handedOut.delete(first)
      this.#forgottenMs = Math.max(this.#forgottenMs, firstMs)
    }
  }
}

/** SNAPSHOTs would crowd out the releases. A file without a noted upload cannot be taken back. */
function isUntracked({ path }: RecordKey): boolean {
  return path.includes('-SNAPSHOT/')
}

/** Removes a take-back's hold from a file, which that take-back can then no longer remove. */
export function endHold(store: ArtifactStore, place: RecordKey, id: string) {
  return store.changeFile(place, (record) =>
    record.hold?.id === id ? { ...record, hold: undefined } : undefined,
  )
}
