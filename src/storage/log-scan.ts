/**
 * Reads a consensus log in bounded pieces. The caller passes in the existing segments, reads the
 * range that `next` returns, passes the bytes to `push`, and finally gets the log's tail from
 * `finish`. Sans-IO, so that every kind of disk damage can be tested without a disk.
 *
 * - Rule 1: Damage with no intact header after it is a torn tail, and is dropped. Its sync never
 *   returned, so nothing in it was acknowledged.
 * - Rule 2: Damage before an intact header is fatal, except as Rules 3 and 5 allow. A header is
 *   only written once the previous frame is durable, so the damaged data was promised to other
 *   nodes, and forgetting a promise breaks agreement.
 * - Rule 3: A segment may have a torn end, left by an earlier run, if the next segment continues
 *   from its last intact frame.
 * - Rule 4: Every start rewrites the last frame as the first frame of a new segment. The frame
 *   counts once, whichever copies remain.
 * - Rule 5: The oldest segments need no intact frame if they are below the floor. Their removal was
 *   interrupted, and they may hold a copy (Rule 4) that never became durable.
 */
import { compareBytes, concat } from '../base/bytes.ts'
import { AetherError } from '../base/fault.ts'
import { crc32 } from '../base/hash.ts'
import {
  decodeEntries,
  decodeHeader,
  type FrameHeader,
  frameBytes,
  frameHash,
  GENESIS_HASH,
  HEADER_BYTES,
  LOG_FORMAT,
  type LogEntry,
  SECTOR_BYTES,
} from './log-frame.ts'

export class LogScan {
  readonly #segments: readonly number[]
  readonly #onEntry: (entry: LogEntry) => void
  readonly #slotMaxBySegment = new Map<number, number>()
  readonly #slotMinBySegment = new Map<number, number>()
  #segmentIndex = 0
  #position = 0
  #buffer: Uint8Array = EMPTY
  /** Size of the frame at the start of the buffer, or 0 until its header has been read. */
  #frameBytes = 0
  #isSearching = false
  #damage: Damage | undefined
  /**
   * Segment of the first intact frame, if that frame's predecessor is missing, and any damage found
   * before that frame.
   */
  #firstIntactSegment = 0
  #firstDamage: Damage | undefined
  #identity: Uint8Array | undefined
  #floor = 0
  /** The sequence number and `previous` hash that the next frame must have. */
  #nextSequence = 0
  #lastFrameHash: Uint8Array = GENESIS_HASH
  /** The last frame's `previous` hash and payload. */
  #lastFramePrevious: Uint8Array = GENESIS_HASH
  #lastFramePayload: Uint8Array = EMPTY
  /** The segments that hold a copy of the last frame, and that frame's highest slot. */
  #lastFrameSegments: number[] = []
  #lastFrameSlotMax = -1
  /** The last frame's lowest slot. */
  #lastFrameSlotMin = Infinity

  /**
   * Starts a scan. `segments` are the numbers of all existing segment files, in any order.
   * `onEntry` must not retain an entry's bytes.
   */
  constructor(segments: readonly number[], onEntry: (entry: LogEntry) => void) {
    this.#segments = segments.toSorted((a, b) => a - b)
    this.#onEntry = onEntry
    for (const [i, segment] of this.#segments.entries()) {
      const isContiguous = i === 0 || this.#segments[i - 1] === segment - 1
      if (!isContiguous) throw damageError(`segment ${segment - 1} is missing`)
    }
  }

  /**
   * Returns the range to read next, which may exceed the file. Returns undefined when the scan is
   * done.
   */
  next(): ScanRequest | undefined {
    const segment = this.#segments[this.#segmentIndex]
    if (segment === undefined) return undefined
    const sizeBytes = Math.max(SCAN_BYTES, this.#frameBytes - this.#buffer.length)
    return { segment, offset: this.#position + this.#buffer.length, sizeBytes }
  }

  /**
   * Consumes bytes read from the range that `next` returned. An empty array means end of file. The
   * bytes must not change afterwards. Throws `data-damaged` (Rule 2).
   */
  push(bytes: Uint8Array): void {
    if (bytes.length === 0) this.#endSegment()
    else this.#buffer = this.#buffer.length === 0 ? bytes : concat([this.#buffer, bytes])
    let hasAdvanced = true
    while (hasAdvanced) {
      hasAdvanced = this.#isSearching ? this.#searchForHeader() : this.#readFrame()
    }
  }

  /** Returns the log's tail. Call it once `next` has returned undefined. */
  finish(): LogTail {
    const firstSegment = this.#segments[0]
    // Only segments with an intact frame have a highest slot.
    const lastIntactSegment = [...this.#slotMaxBySegment.keys()].at(-1) ?? -1
    if (firstSegment !== undefined && firstSegment > this.#floor)
      throw damageError(`segment ${this.#floor} is missing`)
    if (this.#firstIntactSegment > this.#floor) {
      if (this.#firstDamage) throw midLogDamageError(this.#firstDamage)
      throw damageError(`segment ${firstSegment} is empty`)
    }
    return {
      identity: this.#identity,
      segments: this.#segments
        .filter((segment) => segment <= lastIntactSegment)
        .map((segment) => ({
          segment,
          slotMin: this.#slotMinBySegment.get(segment) ?? Infinity,
          slotMax: this.#slotMaxBySegment.get(segment) ?? -1,
        })),
      torn: this.#segments.filter((segment) => segment > lastIntactSegment),
      floor: this.#floor,
      sequence: Math.max(0, this.#nextSequence - 1),
      previous: this.#lastFramePrevious,
      last: decodeEntries(this.#lastFramePayload),
    }
  }

  #endSegment(): void {
    if (this.#buffer.length > 0 && !this.#isSearching) this.#skipDamage()
    this.#segmentIndex++
    this.#position = 0
    this.#frameBytes = 0
    this.#buffer = EMPTY
    this.#isSearching = false
  }

  /** Consumes the frame at the start of the buffer. Returns false if more bytes are needed. */
  #readFrame(): boolean {
    if (this.#buffer.length < HEADER_BYTES) return false
    const header = decodeHeader(this.#buffer)
    if (header === undefined || !this.#matchesPosition(header)) return this.#skipDamage()
    this.#checkContinuity(header)
    this.#damage = undefined
    const sizeBytes = frameBytes(header.payloadBytes)
    this.#frameBytes = sizeBytes
    if (this.#buffer.length < sizeBytes) return false
    const frame = this.#buffer.subarray(0, sizeBytes)
    const payload = frame.subarray(HEADER_BYTES, HEADER_BYTES + header.payloadBytes)
    if (crc32(payload) !== header.payloadCrc) return this.#skipDamage()
    this.#accept(header, frame, payload)
    this.#skip(sizeBytes)
    return true
  }

  #accept(header: FrameHeader, frame: Uint8Array, payload: Uint8Array): void {
    if (!this.#isCopyOfLastFrame(header)) this.#acceptNewEntries(payload)
    this.#lastFrameSegments.push(header.segment)
    // Record that the segment has an intact frame. The frame's slots count once another follows.
    this.#raiseSlotMax(header.segment, -1)
    const slotMin = this.#slotMinBySegment.get(header.segment) ?? Infinity
    this.#slotMinBySegment.set(header.segment, Math.min(slotMin, this.#lastFrameSlotMin))
    this.#identity = header.identity
    this.#floor = header.floor
    this.#nextSequence = header.sequence + 1
    this.#lastFrameHash = frameHash(frame)
    this.#lastFramePrevious = header.previous
    this.#lastFramePayload = payload
  }

  /** Emits a new frame's entries. The previous frame's slots now count toward its segments. */
  #acceptNewEntries(payload: Uint8Array): void {
    for (const segment of this.#lastFrameSegments) {
      this.#raiseSlotMax(segment, this.#lastFrameSlotMax)
    }
    this.#lastFrameSegments = []
    this.#lastFrameSlotMax = -1
    this.#lastFrameSlotMin = Infinity
    for (const entry of decodeEntries(payload)) {
      this.#lastFrameSlotMax = Math.max(this.#lastFrameSlotMax, entry.slot)
      this.#lastFrameSlotMin = Math.min(this.#lastFrameSlotMin, entry.slot)
      this.#onEntry(entry)
    }
  }

  #raiseSlotMax(segment: number, slot: number): void {
    this.#slotMaxBySegment.set(segment, Math.max(slot, this.#slotMaxBySegment.get(segment) ?? -1))
  }

  #isCopyOfLastFrame(header: FrameHeader): boolean {
    const hasLastFrame = this.#identity !== undefined
    return hasLastFrame && header.offset === 0 && header.sequence === this.#nextSequence - 1
  }

  #matchesPosition(header: FrameHeader): boolean {
    if (header.segment !== this.#segments[this.#segmentIndex]) return false
    if (header.offset !== this.#position) return false
    return this.#identity === undefined || compareBytes(header.identity, this.#identity) === 0
  }

  /** Throws unless the frame has a supported format, and follows or repeats the last frame. */
  #checkContinuity(header: FrameHeader): void {
    if (header.format > LOG_FORMAT)
      throw new AetherError(
        'data-format-newer',
        `the consensus log has format ${header.format}, but this node only supports formats up to ${LOG_FORMAT}`,
        'Start the newer version that wrote it.',
      )
    // The predecessor of the oldest remaining frame has been dropped, unless the frame is the first
    // that the log ever had.
    const isOldestFrame = this.#identity === undefined && this.#position === 0
    if (isOldestFrame && header.sequence > 0) {
      this.#firstIntactSegment = header.segment
      this.#firstDamage = this.#damage
      return
    }
    const isCopy = this.#isCopyOfLastFrame(header)
    const sequence = isCopy ? header.sequence : this.#nextSequence
    const previous = isCopy ? this.#lastFramePrevious : this.#lastFrameHash
    if (header.sequence !== sequence || compareBytes(header.previous, previous) !== 0) {
      const location = this.#damage ?? { segment: header.segment, offset: header.offset }
      throw damageError(
        `segment ${location.segment} is damaged at byte ${location.offset}`,
        location,
      )
    }
  }

  /** Records damage here, and starts to search for a header. Always advances, so returns true. */
  #skipDamage(): boolean {
    const segment = this.#segments[this.#segmentIndex] as number
    this.#damage ??= { segment, offset: this.#position }
    this.#isSearching = true
    // The damaged frame's own header may be intact, so the search starts after it.
    this.#skip(Math.min(SECTOR_BYTES, this.#buffer.length))
    return true
  }

  /**
   * Checks one sector after damage for an intact header (Rule 2). Returns false if more bytes are
   * needed.
   */
  #searchForHeader(): boolean {
    if (this.#buffer.length < HEADER_BYTES) return false
    const header = decodeHeader(this.#buffer)
    const isIntact = header !== undefined && this.#matchesPosition(header)
    if (isIntact && this.#damage !== undefined) throw midLogDamageError(this.#damage)
    if (this.#buffer.length < SECTOR_BYTES) return false
    this.#skip(SECTOR_BYTES)
    return true
  }

  #skip(sizeBytes: number): void {
    this.#position += sizeBytes
    this.#buffer = this.#buffer.subarray(sizeBytes)
    this.#frameBytes = 0
  }
}

/** A request to read up to `sizeBytes` of `segment`, starting at `offset`. */
export type ScanRequest = {
  readonly segment: number
  readonly offset: number
  readonly sizeBytes: number
}

type Damage = { readonly segment: number; readonly offset: number }

/** The end of a log, and the segments that are on disk. */
export type LogTail = {
  /** The log's id, or undefined if the log has no frame yet. */
  readonly identity: Uint8Array | undefined
  /**
   * The segments up to and including the segment with the last frame, in ascending order. `slotMax`
   * is -1 for a segment without entries. It excludes the last frame, which will be rewritten.
   */
  readonly segments: readonly SegmentSlots[]
  /** The later segments, in ascending order. None of them has an intact frame. */
  readonly torn: readonly number[]
  readonly floor: number
  /** The last frame's sequence number, `previous` hash and entries. Zero or empty for a new log. */
  readonly sequence: number
  readonly previous: Uint8Array
  readonly last: readonly LogEntry[]
}

/** The lowest and highest slot in a segment. They are Infinity and -1 if it has no entries. */
export type SegmentSlots = {
  readonly segment: number
  readonly slotMin: number
  readonly slotMax: number
}

/** Read size. A scan holds at most this much in memory, plus one frame. */
const SCAN_BYTES = 256 * 1_024

const EMPTY = new Uint8Array()

/** The `cause` of a `data-damaged` error that has a known position in the log. */
export class DamageLocation {
  readonly segment: number
  readonly offset: number

  constructor({ segment, offset }: Damage) {
    this.segment = segment
    this.offset = offset
  }
}

function midLogDamageError(location: Damage): AetherError {
  const { segment, offset } = location
  return damageError(`segment ${segment} is damaged in the middle, at byte ${offset}`, location)
}

function damageError(detail: string, location?: Damage): AetherError {
  return new AetherError(
    'data-damaged',
    `consensus log: ${detail}`,
    'A node must not vote with a damaged consensus log. The consensus log was left unchanged. ' +
      'If the other members form a majority, these steps are enough: remove this node from the cluster, move its data directory aside and add it as a new member.',
    location && new DamageLocation(location),
  )
}
