/** Field codecs for range comparisons, which catch-up and repair use. */
import { compareBytes } from '../../base/bytes.ts'
import type { PartitionId } from '../../base/ids.ts'
import type { Version } from '../../base/port.ts'
import { blob, list, record, whole } from '../wire/index.ts'
import { partitionRange } from './key.ts'
import {
  type EntrySummary,
  type KeyWindow,
  RANGE_HASH_BYTES,
  type RangeDifferences,
  type RangeHashes,
} from './replica/index.ts'

/**
 * Size limit of an engine key. It has room for the longest space, partition key and sort key, with
 * their lengths.
 */
export const ENGINE_KEY_BYTES_MAX = 8_192

const key = blob(ENGINE_KEY_BYTES_MAX)
const version = record<Version>({ epoch: whole(0), seq: whole(0) })

export const RANGE_HASHES = record<RangeHashes>({
  start: key,
  ranges: list(record<RangeHashes['ranges'][number]>({ end: key, hash: blob(RANGE_HASH_BYTES) })),
})

const entries = list(record<EntrySummary>({ key, version, sizeBytes: whole(0) }))

export const RANGE_DIFFERENCES = record<RangeDifferences>({
  end: key,
  windows: list(record<KeyWindow>({ start: key, end: key, entries })),
})

/** Reports whether there are ranges, and they are in order and within the partition's key range. */
export function areHashesOf(partition: PartitionId, { start, ranges }: RangeHashes): boolean {
  return ranges.length > 0 && isOrderedWithin(partition, [start, ...ranges.map(({ end }) => end)])
}

/** Reports whether the windows and their keys are in order and within the partition's key range. */
export function areDifferencesOf(partition: PartitionId, differences: RangeDifferences): boolean {
  const keys = differences.windows.flatMap(({ start, entries, end }) => [
    start,
    ...entries.map(({ key }) => key),
    end,
  ])
  return isOrderedWithin(partition, [...keys, differences.end])
}

function isOrderedWithin(partition: PartitionId, keys: readonly Uint8Array[]): boolean {
  const { start, end } = partitionRange(partition)
  let previous = start
  for (const key of [...keys, end]) {
    if (compareBytes(previous, key) > 0) return false
    previous = key
  }
  return true
}
