/**
 * Anti-entropy: finds the entries in which two replicas differ, without sending the entries. One
 * replica reads a window of its keys, splits it into ranges and sends a hash of each range. The
 * other replica reads the same window, and lists the keys and versions of the ranges whose hashes
 * differ. Hashes are computed on demand, so they add no cost to writes, and every comparison reads
 * and verifies the stored bytes.
 */
import { encodeBinary } from '../../../base/binary.ts'
import { compareBytes, hex, keyAfter } from '../../../base/bytes.ts'
import { sha256 } from '../../../base/hash.ts'
import type { Version } from '../../../base/port.ts'
import { isSameVersion, VERSION_NONE, writeVersion } from '../../../base/write-version.ts'
import { type EngineEntry, type EngineRange, isTruncated } from '../../../storage/index.ts'
import { decodeEntry, isDamagedValue } from '../entry.ts'
import type { KeyRange } from '../key.ts'
import type { ReplicaBounds } from './bound.ts'

/** An entry without its value. A damaged entry has the version `VERSION_NONE`. */
export type EntrySummary = {
  readonly key: Uint8Array
  readonly version: Version
  readonly sizeBytes: number
}

/** All entries that a replica has in a range. */
export type KeyWindow = KeyRange & { readonly entries: readonly EntrySummary[] }

/**
 * Hashes of adjacent ranges. The first range begins at `start`, and each ends where the next
 * begins.
 */
export type RangeHashes = {
  readonly start: Uint8Array
  readonly ranges: readonly { readonly end: Uint8Array; readonly hash: Uint8Array }[]
}

/**
 * The ranges that differ, with the responder's entries. The comparison covered keys up to `end`.
 */
export type RangeDifferences = { readonly end: Uint8Array; readonly windows: readonly KeyWindow[] }

/** A key that has different versions on the two replicas, or is missing on one of them. */
export type Difference = {
  readonly key: Uint8Array
  readonly ours: EntrySummary | undefined
  readonly theirs: EntrySummary | undefined
}

/** Hash length: half a SHA-256, which is enough to prevent collisions from chosen keys. */
export const RANGE_HASH_BYTES = 16

/** Returns the engine scan that reads the first window of a range. */
export function windowScan({ start, end }: KeyRange, bounds: ReplicaBounds): EngineRange {
  const { windowEntries: limit, windowBytes: bytesMax } = bounds
  return { gte: start, lt: end, limit, bytesMax, includesDamaged: true }
}

/** Returns the window that `scan` has read. The window holds no references to the values. */
export function windowOf(scan: EngineRange, found: readonly EngineEntry[]): KeyWindow {
  const entries = found.map(({ key, value }) => {
    const version = isDamagedValue(value) ? VERSION_NONE : decodeEntry(value).version
    return { key, version, sizeBytes: value.length }
  })
  return { start: scan.gte, end: endOfScan(scan, found), entries }
}

/** Returns the first key that the scan did not cover. */
export function endOfScan(scan: EngineRange, found: readonly EngineEntry[]): Uint8Array {
  const last = isTruncated(scan, found) ? found.at(-1) : undefined
  return last === undefined ? scan.lt : keyAfter(last.key)
}

/**
 * Splits a window into one or more ranges of at most `rangeEntries` entries, and hashes each range.
 */
export function hashRanges(window: KeyWindow, rangeEntries: number): RangeHashes {
  const { start, end, entries } = window
  const count = Math.max(1, Math.ceil(entries.length / rangeEntries))
  const ranges = Array.from({ length: count }, (_, index) => {
    const part = entries.slice(index * rangeEntries, (index + 1) * rangeEntries)
    const lastEntry = part.at(-1)
    const isLastRange = index === count - 1
    const rangeEnd = isLastRange || lastEntry === undefined ? end : keyAfter(lastEntry.key)
    return { end: rangeEnd, hash: hashEntries(part) }
  })
  return { start, ranges }
}

/** Returns the key range that the hashes cover. */
export function coveredBy({ start, ranges }: RangeHashes): KeyRange {
  return { start, end: ranges.at(-1)?.end ?? start }
}

/** Compares a peer's hashes with `localWindow`, which has the same start but may end earlier. */
export function compareRanges(hashes: RangeHashes, localWindow: KeyWindow): RangeDifferences {
  const windows: KeyWindow[] = []
  let start = hashes.start
  let startIndex = 0
  for (const range of hashes.ranges) {
    if (compareBytes(start, localWindow.end) >= 0) break
    const end = earlierOf(range.end, localWindow.end)
    const endIndex = indexOfKey(localWindow.entries, end)
    const entries = localWindow.entries.slice(startIndex, endIndex)
    if (compareBytes(hashEntries(entries), range.hash) !== 0) windows.push({ start, end, entries })
    start = end
    startIndex = endIndex
  }
  return { end: localWindow.end, windows }
}

/** Returns the keys that differ between two windows. `ours` must cover the range of `theirs`. */
export function differencesOf(ours: KeyWindow, theirs: KeyWindow): Difference[] {
  const unmatched = new Map(entriesIn(ours, theirs).map((entry) => [hex(entry.key), entry]))
  const differences: Difference[] = []
  for (const entry of theirs.entries) {
    const name = hex(entry.key)
    const ourEntry = unmatched.get(name)
    unmatched.delete(name)
    if (ourEntry !== undefined && isSameVersion(ourEntry.version, entry.version)) continue
    differences.push({ key: entry.key, ours: ourEntry, theirs: entry })
  }
  for (const entry of unmatched.values()) {
    differences.push({ key: entry.key, ours: entry, theirs: undefined })
  }
  return differences
}

/** Removes and returns as many leading differences as fit in `bytesMax`, but at least one. */
export function takeBatch(differences: Difference[], bytesMax: number): Difference[] {
  let sizeBytes = 0
  let count = 0
  for (const { key, theirs } of differences) {
    sizeBytes += key.length + (theirs?.sizeBytes ?? 0)
    if (count > 0 && sizeBytes > bytesMax) break
    count++
  }
  return differences.splice(0, count)
}

export function entriesIn({ entries }: KeyWindow, { start, end }: KeyRange): EntrySummary[] {
  return entries.slice(indexOfKey(entries, start), indexOfKey(entries, end))
}

export function earlierOf(a: Uint8Array, b: Uint8Array): Uint8Array {
  return compareBytes(a, b) <= 0 ? a : b
}

/** Returns the index of the first entry whose key is not less than `key`. */
function indexOfKey(entries: readonly EntrySummary[], key: Uint8Array): number {
  let [low, high] = [0, entries.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (compareBytes((entries[middle] as EntrySummary).key, key) < 0) low = middle + 1
    else high = middle
  }
  return low
}

/**
 * Hashes keys and versions. Values can be left out, because a version identifies its value and the
 * engine has verified the value's checksum.
 */
function hashEntries(entries: readonly EntrySummary[]): Uint8Array {
  const bytes = encodeBinary((writer) => {
    for (const { key, version } of entries) writeVersion(writer.sizedBytes(key), version)
  })
  return sha256(bytes).subarray(0, RANGE_HASH_BYTES)
}
