/**
 * History of space measurements, shared by all nodes: one entry per hour, later thinned to one per
 * day. It is stored in the search index's map space, which backups omit, because the history does
 * not apply to the disks that a backup is restored to.
 */

import { DAY_MS, HOUR_MS } from '../../base/duration.ts'
import { decodeJson, encodeJson } from '../../base/json.ts'
import { type MapOperation, type MapSpace, OPERATIONS_MAX } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Size } from './inventory.ts'

export type Sample = {
  readonly timeMs: number
  /** Absent if the search index was being updated. */
  readonly sizes?: readonly Size[] | undefined
  readonly disks: readonly { readonly node: string; readonly usedBytes: number }[]
}

const PARTITION_KEY = 'space-history'

/**
 * Retention: two days of hourly samples and three months of daily samples. Both limits count
 * samples instead of time, so a clock that jumps ahead does not expire the history.
 */
const HOURLY_SAMPLES_MAX = 48
const DAILY_SAMPLES_MAX = 90

export class SpaceHistory {
  readonly #store: ArtifactStore
  readonly #space: MapSpace

  constructor(store: ArtifactStore, space: MapSpace) {
    this.#store = store
    this.#space = space
  }

  /** Returns the samples, oldest first. */
  async read(): Promise<Result<readonly Sample[], Refusal>> {
    const found = await scanAll(this.#space, PARTITION_KEY, '')
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value.map(({ value }) => decodeJson<Sample>(value)))
  }

  /**
   * Adds the sample, unless `history` has a sample for the same hour that is at least as complete.
   * A failed write, for example on a full disk, leaves a gap.
   */
  async add(sample: Sample, history: readonly Sample[]): Promise<void> {
    const sortKey = keyOf(sample)
    const existing = history.find((each) => keyOf(each) === sortKey)
    const addsSizes = existing?.sizes === undefined && sample.sizes !== undefined
    if (existing !== undefined && !addsSizes) return
    const others = history.filter((each) => each !== existing)
    // One operation of the write is reserved for the new sample.
    const deletes = expiredSamples([...others, sample])
      .slice(0, OPERATIONS_MAX - 1)
      .map((expired): MapOperation => ({ kind: 'delete', sortKey: keyOf(expired) }))
    await this.#store.write(this.#space, PARTITION_KEY, [
      { kind: 'put', sortKey, value: encodeJson(sample) },
      ...deletes,
    ])
  }
}

/**
 * Returns the samples to delete. Before the hourly samples, one sample per day is kept up to the
 * daily limit, preferably a sample with sizes.
 */
function expiredSamples(samples: readonly Sample[]): Sample[] {
  const older = samples.slice(0, -HOURLY_SAMPLES_MAX)
  const days = Map.groupBy(older, ({ timeMs }) => Math.floor(timeMs / DAY_MS))
  const daily = Array.from(days.values(), (day) => day.find(({ sizes }) => sizes) ?? day[0])
  const kept = new Set(daily.slice(-DAILY_SAMPLES_MAX))
  return older.filter((sample) => !kept.has(sample))
}

/** Returns the sort key of the sample's hour, padded so that keys sort by time. */
function keyOf({ timeMs }: Sample): string {
  return String(Math.floor(timeMs / HOUR_MS)).padStart(9, '0')
}
