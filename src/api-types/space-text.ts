/** The words of the space report, which the command line and the console share. */
import { showBytes } from '../base/quantity.ts'
import { showCount } from '../base/text.ts'
import type { DiskForecast, Growth, SpaceConsumer, SpaceKind } from './space.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

/** A shorter period says more about the time of day than about growth. */
export const GROWTH_PERIOD_MS_MIN = 6 * HOUR_MS

export const KIND_NAMES: Readonly<Record<SpaceKind, string>> = {
  hosted: 'hosted',
  proxy: 'proxy',
  cache: 'build cache',
  removed: 'removed',
  stages: 'open stages',
  trash: 'trash',
}

export const SIZES_NOTE =
  "Sizes count each file once, without replicas. Identical large files share their space, and disks also hold indexes, the audit log and applications' data."

export const INDEXING_NOTE =
  'The search index is being updated, so the sizes of repositories and artifacts may be outdated.'

export const DISK_REMEDY = 'Reduce the largest items, enlarge the disk, or keep large files in S3.'

/** A week of history says little about a later time. */
const FORECAST_MS_MAX = 365 * DAY_MS

/** Leaves time to order and attach a larger disk. */
const SOON_MS = 30 * DAY_MS

export function consumerName({ kind, repository }: SpaceConsumer): string {
  return repository ?? KIND_NAMES[kind]
}

/** `+1.5 GB/day`, or a dash for an unknown growth. */
export function showGrowth(growth: Growth | undefined): string {
  if (growth === undefined) return '-'
  const { bytesPerDay } = growth
  if (bytesPerDay === 0) return 'none'
  return `${bytesPerDay > 0 ? '+' : '-'}${showBytes(Math.abs(bytesPerDay))}/day`
}

/** Says when a disk will be full, as in `in 12 days`. */
export function showForecast({ growth, fullInMs }: DiskForecast): string {
  if (fullInMs === undefined) return growth === undefined ? 'not known yet' : 'not growing'
  if (fullInMs === 0) return 'now'
  return fullInMs > FORECAST_MS_MAX ? 'in over a year' : `in ${showPeriod(fullInMs)}`
}

export function isFullSoon({ fullInMs = Infinity }: DiskForecast): boolean {
  return fullInMs < SOON_MS
}

/** Says what the growth of these rows is based on. */
export function growthNote(rows: readonly { readonly growth?: Growth | undefined }[]): string {
  const periodsMs = rows.flatMap(({ growth }) => growth?.periodMs ?? [])
  if (periodsMs.length === 0) {
    return `Growth is shown after ${showPeriod(GROWTH_PERIOD_MS_MIN)} of measurements.`
  }
  const [shortest, longest] = [Math.min(...periodsMs), Math.max(...periodsMs)].map(showPeriod)
  const period = shortest === longest ? longest : `${shortest} to ${longest}`
  return `Growth is the average of the last ${period}.`
}

function showPeriod(ms: number): string {
  if (ms >= 2 * DAY_MS) return showCount(Math.floor(ms / DAY_MS), 'day')
  return ms >= HOUR_MS ? showCount(Math.floor(ms / HOUR_MS), 'hour') : 'less than an hour'
}
