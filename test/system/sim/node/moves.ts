/**
 * What makes partitions move in a simulation: drains, their cancellation, other replica counts, and
 * nodes that stay down. Drained nodes stay members, and so can get their share again.
 */
import type { PartitionTable } from '../../../../src/cluster/partition/index.ts'
import type { Random } from '../random.ts'
import { SECOND } from '../world.ts'
import type { Platform } from './platform.ts'

/** So short that many faults outlast it. */
export const REPLACE_AFTER_MS = 2_000

const CHANGES = 4

/** Makes some of these happen within the next `seconds`. */
export function scheduleMoves(platform: Platform, random: Random, seconds: number): void {
  for (let at = 0; at < CHANGES; at++) {
    const own = random.split(`change ${at}`)
    const cause = own.pick([drain, drain, drain, setReplicas, loseNode])
    platform.world.schedule(((at + own.next()) * seconds * SECOND) / CHANGES, () =>
      cause(platform, own),
    )
  }
}

/** From now on these nodes are draining, perhaps all but one, and no others. */
function drain(platform: Platform, random: Random): void {
  const { roster } = platform.cluster
  const draining = random.shuffled(roster).slice(0, random.int(0, roster.length - 1))
  platform.world.trace(`draining: ${draining}`)
  const excluded = new Map(draining.map((id) => [id, 'draining'] as const))
  administer(platform, random, (table) => ({ ...table, excluded }))
}

function setReplicas(platform: Platform, random: Random): void {
  administer(platform, random, (table) => ({ ...table, factor: table.factor === 3 ? 5 : 3 }))
}

function loseNode({ cluster, world }: Platform, random: Random): void {
  const id = random.pick(cluster.roster)
  if (cluster.machine(id).state === 'down') return
  world.trace(`${id} is lost`)
  cluster.machine(id).losePower()
  world.schedule(random.int(6, 12) * SECOND, () => cluster.start(id))
}

function administer(
  platform: Platform,
  random: Random,
  change: (table: PartitionTable) => PartitionTable,
): void {
  const id = random.pick(platform.cluster.roster)
  platform.cluster.machine(id).after(0, () => void platform.node(id)?.directory.change(change))
}
