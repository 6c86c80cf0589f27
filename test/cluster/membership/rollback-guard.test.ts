/** Guards with crashes, full disks and late messages, in a random order. */
import { expect, test } from 'vitest'
import { Membership } from '../../../src/cluster/control/members.ts'
import { DiskClocksFile } from '../../../src/cluster/membership/disk-clocks.disk.ts'
import { RollbackGuard } from '../../../src/cluster/membership/rollback-guard.driver.ts'
import { REPLICA_CHANNEL } from '../../../src/cluster/wire/index.ts'
import { FailStop } from '../../../src/storage/index.ts'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { DiskTwin } from '../../support/twin/disk.ts'
import { Random } from '../../system/sim/random.ts'

const IDS = ['a', 'b', 'c']
const MEMBERS = new Membership(IDS.map((id) => ({ id, incarnation: id, role: 'voter' })))

class Trio {
  readonly disks = Object.fromEntries(IDS.map((id) => [id, new DiskTwin()]))
  readonly guards: Record<string, RollbackGuard> = {}
  /** In order for each pair of nodes, as on a connection. */
  readonly messages = []
  hasRoom = () => true

  async restart(id: string, disk = this.disks[id].crash()): Promise<void> {
    this.disks[id] = disk
    const options = {
      disk,
      path: '/clocks',
      failStop: new FailStop(),
      admit: async () => this.hasRoom(),
    }
    delete this.guards[id]
    const guard = new RollbackGuard({
      file: await DiskClocksFile.open(options, id),
      members: MEMBERS,
      send: (to, payload) =>
        this.guards[id] === guard && this.messages.push({ from: id, to, payload }),
      onRolledBack() {},
      onDiskFailed() {},
      report() {},
    })
    this.guards[id] = guard
    for (const other of IDS.filter((each) => each !== id)) {
      guard.greet(other)
      this.guards[other]?.greet(id)
    }
  }

  /** Lets these nodes write and talk for some rounds. Messages of the others are lost. */
  async work(ids: readonly string[], count = 3): Promise<void> {
    for (let round = 0; round < count; round++) {
      for (const id of ids) {
        this.guards[id].noteWrite()
        this.guards[id].tick()
      }
      await new Promise(setImmediate)
      for (const { from, to, payload } of this.messages) {
        if (ids.includes(from) && ids.includes(to)) this.guards[to].receive(from, payload)
      }
      this.messages.length = 0
    }
  }

  get findings(): string[] {
    return Object.entries(this.guards)
      .flatMap(([id, guard]) => {
        if (guard.isRolledBack) return `${id} stops`
        const accused = IDS.filter((peer) => guard.conflictWith(peer))
        return accused.map((peer) => `${id}: ${peer} ${guard.conflictWith(peer)}`)
      })
      .sort()
  }
}

async function startTrio(): Promise<Trio> {
  const trio = new Trio()
  for (const id of IDS) await trio.restart(id)
  await trio.work(IDS)
  return trio
}

test.each(seeds(rounds(5, 200)))(
  'no schedule proves a rollback that did not happen (%d)',
  async (seed) => {
    const random = new Random(seed)
    const trio = await startTrio()
    trio.hasRoom = () => random.chance(0.9)
    for (let step = 0; step < 1_500; step++) {
      const id = random.pick(IDS)
      if (random.chance(0.03)) await trio.restart(id)
      trio.guards[id].noteWrite()
      trio.guards[id].tick()
      // A save takes many turns, so crashes and messages hit every stage of it.
      for (let turns = random.int(0, 20); turns > 0; turns--) await undefined
      const sender = random.pick(IDS)
      const at = trio.messages.findIndex(({ from, to }) => from === sender && to === id)
      const [message] = at < 0 ? [] : trio.messages.splice(at, 1)
      if (message && random.chance(0.95)) trio.guards[id].receive(sender, message.payload)
      expect(trio.findings).toEqual([])
    }
  },
)

test('a rolled-back disk cannot outrun what an absent node remembers', async () => {
  const trio = await startTrio()
  const copy = trio.disks.a.copy()
  await trio.work(['a', 'b'])
  await trio.restart('a', copy)
  await trio.restart('c')
  await trio.work(['a', 'c'], 50)
  expect(trio.findings).toEqual([])
  await trio.restart('b')
  await trio.work(IDS)
  await trio.restart('b')
  expect(trio.findings).toEqual(['a stops', 'b: a rolled-back', 'b: c diverged', 'c: b diverged'])
  expect(trio.guards.b.accepts('c', REPLICA_CHANNEL)).toBe(false)
})

test('a node is accepted again when its latest disk is back', async () => {
  const trio = await startTrio()
  const copy = trio.disks.a.copy()
  await trio.work(IDS)
  const latest = trio.disks.a.copy()
  await trio.restart('a', copy)
  await trio.work(IDS)
  expect(trio.findings).toContain('b: a rolled-back')
  await trio.restart('a', latest)
  await trio.work(IDS)
  expect(trio.findings).toEqual([])
})
