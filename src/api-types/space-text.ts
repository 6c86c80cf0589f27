/** Text of the space report, shared by the command line and the console. */

import { DAY_MS, HOUR_MS } from '../base/duration.ts'
import { showBytes } from '../base/quantity.ts'
import { showCount } from '../base/text.ts'
import type { DiskForecast, Growth, SpaceConsumer, SpaceKind } from './space.ts'

/** Minimum period for measuring growth. Shorter periods mostly reflect the time of day. */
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

/** Forecast horizon. A week of history cannot predict anything further ahead. */
const FORECAST_MS_MAX = 365 * DAY_MS

/** Warning period before a disk is full. It leaves time to order and attach a larger disk. */
const FULL_SOON_MS = 30 * DAY_MS

export function consumerName({ kind, repository }: SpaceConsumer): string {
  return repository ?? KIND_NAMES[kind]
}

/** Formats a growth rate, such as `+1.5 GB/day`. Returns a dash if the rate is unknown. */
export function showGrowth(growth: Growth | undefined): string {
  if (growth === undefined) return '-'
  const { bytesPerDay } = growth
  if (bytesPerDay === 0) return 'none'
  return `${bytesPerDay > 0 ? '+' : '-'}${showBytes(Math.abs(bytesPerDay))}/day`
}

/** Describes when a disk will be full, such as `in 12 days`. */
export function showForecast({ growth, fullInMs }: DiskForecast): string {
  if (fullInMs === undefined) return growth === undefined ? 'not known yet' : 'not growing'
  if (fullInMs === 0) return 'now'
  return fullInMs > FORECAST_MS_MAX ? 'in over a year' : `in ${showPeriod(fullInMs)}`
}

export function isFullSoon({ fullInMs = Infinity }: DiskForecast): boolean {
  return fullInMs < FULL_SOON_MS
}

/** Returns a note that names the period over which the growth in `rows` was measured. */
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
