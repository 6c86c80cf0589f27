/**
 * Appends to a consensus log: decides what is written where, and when it counts as durable.
 * Sans-IO: `log.disk.ts` and the simulator run the disk actions that it returns, one list at a
 * time.
 *
 * - Rule 1: At most one frame is in flight. Appends that arrive meanwhile go into the next frame
 *   (group commit).
 * - Rule 2: `appended` is emitted only after the sync that covers the frame.
 * - Rule 3: A failed write or sync is final, and no `appended` follows. The kernel may have dropped
 *   the pages that it could not write, so a second sync would succeed without them.
 * - Rule 4: A full disk rejects the frame in flight and all later appends, in order, until the
 *   first rejected token is appended again. The retried frame starts at the same position.
 * - Rule 5: Every start rewrites the last frame as the first frame of a new segment. Its sync may
 *   never have returned, or may have failed and left its pages clean but not on disk. Nothing is
 *   appended until the copy is durable.
 * - Rule 6: Segments are removed only after a durable frame has raised the floor. They are removed
 *   oldest first, and each removal is durable before the next, so a gap always means damage.
 * - Rule 7: Files grow by whole extents of zeros, written with the frame that needs the space.
 *   Later frames overwrite the zeros, so their sync is a single data write without a commit of the
 *   file system's journal.
 * - Rule 8: A start first removes the torn segments after the last frame, newest first. The intact
 *   header of a torn frame would not match the newly written frames, and would count as damage.
 */
import { assert } from '../base/assert.ts'
import {
  ENTRY_OVERHEAD_BYTES,
  encodeFrame,
  FRAME_PAYLOAD_BYTES_MAX,
  type FramePosition,
  frameHash,
  type LogEntry,
} from './log-frame.ts'
import type { LogTail } from './log-scan.ts'

export class LogWriter {
  readonly #segmentBytes: number
  readonly #slotMaxBySegment = new Map<number, number>()
  readonly #slotMinBySegment = new Map<number, number>()
  readonly #tornSegments: readonly number[]
  #position: FramePosition
  /** Whether the next frame starts a new segment, even if the current segment has room. */
  #mustRotate = false
  /** Size of the current segment file, including its preallocated zeros. */
  #fileBytes = 0
  #queue: Append[] = []
  #inFlight: DiskBatch | undefined
  #lastFrameEntries: readonly LogEntry[]
  #dropBelow = 0
  /** The first rejected token, until it is appended again. */
  #rejectedToken: number | undefined
  #isStopped = false

  /**
   * Creates a writer that continues at `tail`. `identity` is only used if the log has no id yet.
   */
  constructor(tail: LogTail, options: { identity: Uint8Array; segmentBytes: number }) {
    this.#segmentBytes = options.segmentBytes
    for (const { segment, slotMin, slotMax } of tail.segments) {
      this.#slotMinBySegment.set(segment, slotMin)
      this.#slotMaxBySegment.set(segment, slotMax)
    }
    this.#tornSegments = tail.torn
    this.#lastFrameEntries = tail.last
    this.#position = {
      identity: tail.identity ?? options.identity,
      segment: tail.segments.at(-1)?.segment ?? -1,
      // Treat the segment as full, so that the first frame starts a new segment (Rule 5).
      offset: Number.POSITIVE_INFINITY,
      floor: tail.floor,
      sequence: tail.sequence,
      previous: tail.previous,
    }
  }

  /** The log's 16-byte id. */
  get identity(): Uint8Array {
    return this.#position.identity
  }

  /**
   * Returns the highest slot in the segments that have entries up to `slot`, or undefined if there
   * is no such segment.
   */
  slotMaxAround(slot: number): number | undefined {
    const segments = [...this.#slotMinBySegment].filter(([, slotMin]) => slotMin <= slot)
    if (segments.length === 0) return undefined
    return Math.max(...segments.map(([segment]) => this.#slotMaxBySegment.get(segment) ?? -1))
  }

  /**
   * Processes one input. At most one `run` effect is outstanding, and the driver must respond to it
   * with exactly one `ran` or `failed`.
   */
  step(input: LogInput): readonly LogEffect[] {
    if (this.#isStopped) return []
    switch (input.kind) {
      case 'open':
        return this.#open()
      case 'append':
        return this.#append(input)
      case 'drop-below':
        this.#dropBelow = Math.max(this.#dropBelow, input.slot)
        return this.#startNextBatch()
      case 'end-segment':
        if (this.#currentSlotMin() <= input.slot) this.#mustRotate = true
        return this.#startNextBatch()
      case 'ran':
        return this.#onBatchDone()
      case 'failed':
        return this.#onBatchFailed(input.cause)
    }
  }

  #open(): readonly LogEffect[] {
    assert(
      this.#inFlight === undefined,
      'cannot open the log while a disk operation is in progress',
    )
    const frame = this.#buildFrameBatch([], this.#lastFrameEntries)
    this.#lastFrameEntries = []
    // Sync the directory first: the previous segment's name may not be durable, and a gap means
    // damage.
    const isNew = this.#position.segment < 0
    const actions: LogAction[] = [
      ...(isNew ? [] : [SYNC_DIRECTORY]),
      ...this.#tornSegments.toReversed().flatMap(removalActions),
      ...frame.actions,
    ]
    this.#inFlight = { ...frame, actions }
    return [{ kind: 'run', actions }]
  }

  #append(append: Append): readonly LogEffect[] {
    // The caller has not seen the rejection yet. Accepting this append would put it before the
    // rejected append.
    const isOutOfOrder = this.#rejectedToken !== undefined && append.token !== this.#rejectedToken
    if (isOutOfOrder) return [{ kind: 'refused', token: append.token }]
    this.#rejectedToken = undefined
    this.#queue.push(append)
    return this.#startNextBatch()
  }

  #startNextBatch(): readonly LogEffect[] {
    if (this.#inFlight !== undefined) return []
    const removable = this.#removableSegments()
    if (removable.length > 0) {
      for (const segment of removable) {
        this.#slotMinBySegment.delete(segment)
        this.#slotMaxBySegment.delete(segment)
      }
      const actions = removable.flatMap(removalActions)
      this.#inFlight = {
        actions,
        appends: [],
        slotMin: Infinity,
        slotMax: -1,
        fileBytes: this.#fileBytes,
      }
    } else if (this.#needsFrame()) {
      this.#inFlight = this.#buildFrameBatch(this.#takeAppends())
    } else {
      return []
    }
    return [{ kind: 'run', actions: this.#inFlight.actions }]
  }

  /** Reports whether a frame is due: for appends, to start a new segment, or to raise the floor. */
  #needsFrame(): boolean {
    return this.#queue.length > 0 || this.#mustRotate || this.#allowedFloor() > this.#position.floor
  }

  #onBatchDone(): readonly LogEffect[] {
    const batch = this.#inFlight
    assert(
      batch !== undefined,
      'the log writer received a disk result, but had no disk operation in progress',
    )
    this.#inFlight = undefined
    if (batch.next !== undefined) {
      if (batch.next.segment !== this.#position.segment) this.#mustRotate = false
      this.#position = batch.next
      this.#fileBytes = batch.fileBytes
      const highest = this.#slotMaxBySegment.get(this.#position.segment) ?? -1
      this.#slotMaxBySegment.set(this.#position.segment, Math.max(highest, batch.slotMax))
      this.#slotMinBySegment.set(
        this.#position.segment,
        Math.min(this.#currentSlotMin(), batch.slotMin),
      )
    }
    const appended = batch.appends.map(({ token }) => ({ kind: 'appended', token }) as const)
    return [...appended, ...this.#startNextBatch()]
  }

  #onBatchFailed(cause: 'no-space' | 'broken'): readonly LogEffect[] {
    const batch = this.#inFlight
    assert(
      batch !== undefined,
      'the log writer received a disk error, but had no disk operation in progress',
    )
    this.#inFlight = undefined
    if (cause === 'broken') {
      this.#isStopped = true
      return [{ kind: 'stopped' }]
    }
    const rejected = [...batch.appends, ...this.#queue]
    this.#queue = []
    this.#rejectedToken = rejected[0]?.token
    return rejected.map(({ token }) => ({ kind: 'refused', token }))
  }

  /** Removes and returns the oldest queued appends that fit in one frame. */
  #takeAppends(): Append[] {
    let bytes = 0
    let count = 0
    for (const { entries } of this.#queue) {
      for (const entry of entries) bytes += entry.bytes.length + ENTRY_OVERHEAD_BYTES
      if (bytes > FRAME_PAYLOAD_BYTES_MAX) break
      count++
    }
    assert(count > 0 || this.#queue.length === 0, 'a log append exceeds the maximum frame size')
    return this.#queue.splice(0, count)
  }

  #buildFrameBatch(
    appends: Append[],
    entries: readonly LogEntry[] = appends.flatMap((append) => append.entries),
  ): DiskBatch {
    const startsSegment = this.#mustRotate || this.#position.offset >= this.#segmentBytes
    const position: FramePosition = {
      ...this.#position,
      segment: this.#position.segment + (startsSegment ? 1 : 0),
      offset: startsSegment ? 0 : this.#position.offset,
      floor: this.#allowedFloor(),
    }
    const { segment, offset } = position
    const frame = encodeFrame(position, entries)
    const end = offset + frame.length
    const oldFileBytes = startsSegment ? 0 : this.#fileBytes
    const fits = end <= oldFileBytes
    const fileBytes = fits ? oldFileBytes : this.#preallocatedBytes(end)
    const bytes = fits ? frame : padded(frame, fileBytes - offset)
    const write: LogAction[] = [
      { kind: 'write', segment, offset, bytes },
      { kind: 'sync', segment },
    ]
    return {
      actions: startsSegment ? [{ kind: 'create', segment }, ...write, SYNC_DIRECTORY] : write,
      appends,
      slotMin: entries.reduce((min, entry) => Math.min(min, entry.slot), Infinity),
      slotMax: entries.reduce((max, entry) => Math.max(max, entry.slot), -1),
      fileBytes,
      next: {
        ...position,
        offset: end,
        sequence: position.sequence + 1,
        previous: frameHash(frame),
      },
    }
  }

  /**
   * Returns the size to preallocate for a segment whose last frame ends at `end`. The zeros never
   * extend beyond the segment size limit.
   */
  #preallocatedBytes(end: number): number {
    const extentEnd = Math.ceil(end / EXTENT_BYTES) * EXTENT_BYTES
    return Math.max(end, Math.min(extentEnd, this.#segmentBytes))
  }

  /**
   * Returns the floor that `dropBelow` allows: the first segment with an entry that is still
   * needed, or else the current segment.
   */
  #allowedFloor(): number {
    let floor = this.#position.floor
    while (floor < this.#position.segment && this.#isObsolete(floor)) floor++
    return floor
  }

  #isObsolete(segment: number): boolean {
    return (this.#slotMaxBySegment.get(segment) ?? -1) < this.#dropBelow
  }

  #currentSlotMin(): number {
    return this.#slotMinBySegment.get(this.#position.segment) ?? Infinity
  }

  /** Returns the segments below the durable floor, oldest first. */
  #removableSegments(): readonly number[] {
    const { floor } = this.#position
    const [oldest = floor] = this.#slotMaxBySegment.keys()
    return Array.from({ length: Math.max(0, floor - oldest) }, (_, i) => oldest + i)
  }
}

export type LogInput =
  /** Opens the log. Must be the first input, and is sent once. */
  | { readonly kind: 'open' }
  /**
   * Appends `entries`, which become durable together. Including their overhead, they must fit in
   * `FRAME_PAYLOAD_BYTES_MAX`. The log takes ownership of them. Each append has a unique token, and
   * only a rejected token may be reused.
   */
  | { readonly kind: 'append'; readonly entries: readonly LogEntry[]; readonly token: number }
  /** Declares the entries below `slot` obsolete. `slot` never decreases. */
  | { readonly kind: 'drop-below'; readonly slot: number }
  /**
   * Starts a new segment if the current segment has entries up to `slot`, so that it can be
   * dropped.
   */
  | { readonly kind: 'end-segment'; readonly slot: number }
  | { readonly kind: 'ran' }
  | { readonly kind: 'failed'; readonly cause: 'no-space' | 'broken' }

export type LogEffect =
  /**
   * Actions to run in order, up to the first failure. The log is open once the first list has run.
   */
  | { readonly kind: 'run'; readonly actions: readonly LogAction[] }
  /** The append is durable. Emitted in the order of the appends. */
  | { readonly kind: 'appended'; readonly token: number }
  /** The append was not written because the disk is full. Retries must keep the original order. */
  | { readonly kind: 'refused'; readonly token: number }
  /** The node must stop. No further effect follows. */
  | { readonly kind: 'stopped' }

export type LogAction =
  /** Creates an empty segment file, replacing any existing file. */
  | { readonly kind: 'create'; readonly segment: number }
  | {
      readonly kind: 'write'
      readonly segment: number
      readonly offset: number
      readonly bytes: Uint8Array
    }
  | { readonly kind: 'sync'; readonly segment: number }
  | { readonly kind: 'remove'; readonly segment: number }
  | { readonly kind: 'sync-directory' }

type Append = Extract<LogInput, { kind: 'append' }>

type DiskBatch = {
  readonly actions: readonly LogAction[]
  readonly appends: readonly Append[]
  readonly slotMin: number
  readonly slotMax: number
  /** Size of the segment file after the actions. */
  readonly fileBytes: number
  /** End of the log after the actions. Absent if they write no frame. */
  readonly next?: FramePosition
}

/**
 * Preallocation step. Large enough that the slower sync after an extension is rare, and small
 * enough that an extension causes no long delay.
 */
const EXTENT_BYTES = 512 * 1_024

const SYNC_DIRECTORY = { kind: 'sync-directory' } as const

function padded(bytes: Uint8Array, sizeBytes: number): Uint8Array {
  const longer = new Uint8Array(sizeBytes)
  longer.set(bytes)
  return longer
}

function removalActions(segment: number): LogAction[] {
  return [{ kind: 'remove', segment }, SYNC_DIRECTORY]
}
