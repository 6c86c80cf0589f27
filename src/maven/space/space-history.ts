/**
 * Earlier measurements, which all nodes share: one entry for each hour, thinned to one for each day.
 * They are in the space of the search index, since a backup is restored to other disks.
 */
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

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

/** Two days in detail and a quarter by days. Both count samples, so no wrong clock deletes any. */
const HOURLY_SAMPLES_MAX = 48
const DAILY_SAMPLES_MAX = 90

export class SpaceHistory {
  readonly #store: ArtifactStore
  readonly #space: MapSpace

  constructor(store: ArtifactStore, space: MapSpace) {
    this.#store = store
    this.#space = space
  }

  /** Returns the samples, the oldest first. */
  async read(): Promise<Result<readonly Sample[], Refusal>> {
    const found = await scanAll(this.#space, PARTITION_KEY, '')
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value.map(({ value }) => decodeJson<Sample>(value)))
  }

  /**
   * Adds the sample, unless its hour has one that is as complete. A write that fails, as on a full
   * disk, leaves a gap.
   */
  async add(sample: Sample, known: readonly Sample[]): Promise<void> {
    const sortKey = keyOf(sample)
    const rival = known.find((it) => keyOf(it) === sortKey)
    if (rival !== undefined && (rival.sizes !== undefined || sample.sizes === undefined)) return
    const deletes = surplusOf([...known.filter((it) => it !== rival), sample])
      .slice(0, OPERATIONS_MAX - 1)
      .map((it): MapOperation => ({ kind: 'delete', sortKey: keyOf(it) }))
    await this.#store.write(this.#space, PARTITION_KEY, [
      { kind: 'put', sortKey, value: encodeJson(sample) },
      ...deletes,
    ])
  }
}

function surplusOf(samples: readonly Sample[]): Sample[] {
  const older = samples.slice(0, -HOURLY_SAMPLES_MAX)
  const days = Map.groupBy(older, ({ timeMs }) => Math.floor(timeMs / DAY_MS))
  const daily = Array.from(days.values(), (day) => day.find(({ sizes }) => sizes) ?? day[0])
  const kept = new Set(daily.slice(-DAILY_SAMPLES_MAX))
  return older.filter((sample) => !kept.has(sample))
}

/** Sorts by time. */
function keyOf({ timeMs }: Sample): string {
  return String(Math.floor(timeMs / HOUR_MS)).padStart(9, '0')
}
