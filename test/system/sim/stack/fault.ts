/** The faults of machines under the shipped drivers. Each resolves when it is over. */
import type { Random } from '../random.ts'
import type { Inspector } from './inspector.ts'
import { chunkPath, type Machine } from './machine.ts'
import { readWhole, sleep } from './runtime.ts'
import type { Site } from './site.ts'
import { SlowCpu } from './slow-cpu.ts'
import { flipBit } from './sockets.ts'
import type { Item } from './workload.ts'

export type Scene = {
  readonly site: Site
  readonly inspector: Inspector
  /** No other fault hits it at the same time. */
  readonly victim: Machine
  /** What has all its copies, and has had no bit flipped. */
  readonly intact: Set<Item>
  readonly random: Random
}

export type FaultKind = keyof typeof FAULTS

const HOUR_MS = 3_600_000

export const FAULTS = {
  async kill({ site, victim, random }) {
    victim.kill()
    await sleep(random.skewed(200, 10_000))
    restart(site, victim)
  },

  async 'power-loss'({ site, victim, random }) {
    victim.losePower()
    await sleep(random.skewed(200, 10_000))
    restart(site, victim)
  },

  async pause({ victim: { process }, random }) {
    process?.pause()
    await sleep(random.skewed(500, 10_000))
    process?.resume()
  },

  async isolation({ site: { network }, victim, random }) {
    network.isolated.add(victim.address)
    await sleep(random.skewed(500, 10_000))
    network.isolated.delete(victim.address)
  },

  async 'slow-cpu'({ victim, random }) {
    victim.cpu = new SlowCpu(random.split('cpu'))
    await sleep(random.int(5_000, 20_000))
    victim.cpu = undefined
  },

  async 'slow-disk'({ victim, random }) {
    victim.slowness = random.skewed(20, 300)
    await sleep(random.int(3_000, 10_000))
    victim.slowness = 1
  },

  /** About as long as a node waits before it calls its disk stalled. */
  'halting-disk': ({ victim, random }) => hangDisk(victim, random.int(3_000, 10_000)),

  'hung-disk': ({ victim, random }) => hangDisk(victim, random.int(18_000, 30_000)),

  /** The clock jumps by a minute up to ten years, stays wrong for a while, and jumps back. */
  async 'wrong-clock'({ victim, random }) {
    victim.wallOffsetMs = random.pick([-1, 1]) * random.skewed(HOUR_MS / 60, 87_600 * HOUR_MS)
    await sleep(random.int(3_000, 15_000))
    victim.wallOffsetMs = 0
  },

  async 'flipped-packets'({ site: { network }, random }) {
    network.corruption = random.pick([0.002, 0.02])
    await sleep(random.int(2_000, 6_000))
    network.corruption = 0
  },

  async 'flipped-chunks'(scene) {
    const { victim, random } = scene
    for (const item of takeIntact(scene, 'blob')) {
      const bytes = await readWhole(victim.disk, chunkPath(item.digest))
      flipBit(bytes, random)
      const file = await victim.disk.open(chunkPath(item.digest), 'read')
      await file.write(bytes, 0)
      await file.datasync()
      await file.close()
    }
  },

  /** While the node is down, since LevelDB has one writer. */
  async 'flipped-records'(scene) {
    const { site, victim, random } = scene
    const items = takeIntact(scene, 'record')
    victim.kill()
    const store = await victim.openEngine()
    for (const { key } of items) {
      const value = Uint8Array.from(store.get(key)!)
      flipBit(value, random)
      await store.write([{ kind: 'put', key, value }], { sync: true })
    }
    await store.close()
    restart(site, victim)
  },

  /** A second machine starts with a copy of the disk, while the first goes on. */
  async clone({ site, victim, random }) {
    const clone = site.newMachine(victim.id, random)
    clone.copyDisk(victim)
    clone.start()
    await sleep(random.int(5_000, 15_000))
    clone.kill()
  },
} satisfies Record<string, (scene: Scene) => Promise<void>>

async function hangDisk(machine: Machine, durationMs: number): Promise<void> {
  const release = machine.hangDisk()
  await sleep(durationMs)
  release()
}

/** Unless the node has left the cluster meanwhile. */
function restart(site: Site, machine: Machine): void {
  if (site.machines.includes(machine)) machine.start()
}

const FLIPS_MAX = 4

function takeIntact<Kind extends Item['kind']>(scene: Scene, kind: Kind) {
  const { inspector, victim, intact, random } = scene
  const held = [...intact].filter(
    (item) => item.kind === kind && inspector.holdersOf(item).includes(victim),
  )
  const taken = random.shuffled(held).slice(0, FLIPS_MAX)
  for (const item of taken) intact.delete(item)
  return taken as (Item & { kind: Kind })[]
}
