/**
 * Builds the space report from a measurement. Adds remedies, and derives growth and forecasts from
 * the history. Pure.
 */
import type { DiskForecast, Growth, SpaceKind, SpaceReport } from '../../api-types/space.ts'
import { GROWTH_PERIOD_MS_MIN } from '../../api-types/space-text.ts'
import { type DiskSpace, uploadFloorBytes } from '../../base/disk-shortage.ts'
import { DAY_MS } from '../../base/duration.ts'
import { INFRA_REPOSITORY } from '../../base/names.ts'
import type { MemberDisk } from '../../slice/index.ts'
import type { Repositories } from '../repositories/repository.ts'
import type { Inventory, Size } from './inventory.ts'
import { artifactName, remedyOfArtifact, remedyOfSize } from './remedies.ts'
import type { Sample } from './space-history.ts'

export type Measurement = Inventory & {
  readonly timeMs: number
  readonly isIndexing: boolean
  readonly disks: readonly MemberDisk[]
}

/**
 * Longest period for growth rates. With daily samples it selects a week-old sample, so each weekday
 * counts once.
 */
const GROWTH_PERIOD_MS_MAX = 8 * DAY_MS

export function sampleOf({ timeMs, isIndexing, sizes, disks }: Measurement): Sample {
  return {
    timeMs,
    sizes: isIndexing ? undefined : sizes.filter(({ bytes }) => bytes > 0),
    disks: disks.flatMap(({ node, space }) =>
      space === undefined ? [] : { node, usedBytes: space.totalBytes - space.freeBytes },
    ),
  }
}

export function reportOf(
  measurement: Measurement,
  history: readonly Sample[],
  repositories: Repositories,
): SpaceReport {
  const { timeMs, isIndexing, sizes, largest, disks } = measurement
  const now = sampleOf(measurement)
  const earlier = history.filter((each) => each.timeMs < timeMs)
  const growthOfSizes = (matches: (size: Size) => boolean) =>
    growthOf(earlier, now, ({ sizes }) => sizes && sumOf(sizes.filter(matches)))
  const consumers = sizes.map((size) => {
    const { kind, repository, bytes } = size
    // The services repository gets no remedy, because the nodes need its jars.
    const canShrink = bytes > 0 && repository !== INFRA_REPOSITORY
    return {
      ...size,
      limitBytes: limitOf(repositories, size) || undefined,
      growth: growthOfSizes((each) => each.kind === kind && each.repository === repository),
      remedy: canShrink ? remedyOfSize(repositories, size) : undefined,
    }
  })
  const largestArtifacts = largest.map((artifact) => {
    const { repository, versions, files, bytes } = artifact
    const remedy = remedyOfArtifact(repositories, artifact)
    return { name: artifactName(artifact), repository, versions, files, bytes, remedy }
  })
  const forecasts = disks.flatMap(({ node, space }) => {
    const usedBytesIn = (sample: Sample) =>
      sample.disks.find((each) => each.node === node)?.usedBytes
    if (space === undefined) return []
    return forecastOf(node, space, growthOf(earlier, now, usedBytesIn))
  })
  return {
    measuredMs: timeMs,
    isIndexing,
    consumers: consumers.sort((a, b) => b.bytes - a.bytes),
    total: { bytes: sumOf(sizes), growth: growthOfSizes(() => true) },
    largestArtifacts,
    disks: forecasts,
    unmeasuredNodes: disks.flatMap(({ node, space }) => (space === undefined ? node : [])),
    history: [...earlier, now].map(historyPointOf),
  }
}

/**
 * Returns the growth between `now` and the oldest sample in the growth period for which `bytesIn`
 * returns a size.
 */
function growthOf(
  earlier: readonly Sample[],
  now: Sample,
  bytesIn: (sample: Sample) => number | undefined,
): Growth | undefined {
  const bytesNow = bytesIn(now)
  if (bytesNow === undefined) return undefined
  for (const sample of earlier) {
    const periodMs = now.timeMs - sample.timeMs
    if (periodMs < GROWTH_PERIOD_MS_MIN || periodMs >= GROWTH_PERIOD_MS_MAX) continue
    const bytesThen = bytesIn(sample)
    if (bytesThen === undefined) continue
    const grownBytes = bytesNow - bytesThen
    return { bytesPerDay: Math.round((grownBytes * DAY_MS) / periodMs), periodMs }
  }
  return undefined
}

function forecastOf(node: string, space: DiskSpace, growth: Growth | undefined): DiskForecast {
  const { freeBytes, totalBytes } = space
  const disk = { node, freeBytes, totalBytes, growth }
  const usableBytes = freeBytes - uploadFloorBytes(space)
  if (usableBytes <= 0) return { ...disk, fullInMs: 0 }
  if (growth === undefined || growth.bytesPerDay <= 0) return disk
  return { ...disk, fullInMs: Math.ceil((usableBytes / growth.bytesPerDay) * DAY_MS) }
}

function limitOf({ settings }: Repositories, { repository = '' }: Size): number | undefined {
  const found = settings[repository]
  if (found?.type === 'hosted') return found.quota
  if (found?.type === 'proxy') return found.storageBytesMax
  return found?.type === 'cache' ? found.size : undefined
}

function historyPointOf({ timeMs, sizes, disks }: Sample): SpaceReport['history'][number] {
  const bytesByKind: Partial<Record<SpaceKind, number>> = {}
  for (const { kind, bytes } of sizes ?? []) bytesByKind[kind] = (bytesByKind[kind] ?? 0) + bytes
  return {
    timeMs,
    bytesByKind: sizes && bytesByKind,
    diskUsedBytes: disks.map(({ node, usedBytes }) => ({ node, bytes: usedBytes })),
  }
}

function sumOf(sizes: readonly Size[]): number {
  return sizes.reduce((sum, { bytes }) => sum + bytes, 0)
}
