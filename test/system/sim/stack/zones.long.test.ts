import { expect, test } from 'vitest'
import { planVotes } from '../../../../src/safeguards/doctor/zone-check.ts'
import { SEED } from '../../../support/fixture/seed.ts'
import { Random } from '../random.ts'
import { World } from '../world.ts'
import { join } from './operator.ts'
import { runVirtually } from './runtime.ts'
import { Site } from './site.ts'

const ZONES = { n1: 'a', n2: 'a', n3: 'a', n4: 'b', n5: 'b', n6: 'c' }

test("doctor's steps let 3 + 2 + 1 nodes keep a quorum without the first zone", async () => {
  const random = new Random(SEED)
  const site = new Site(new World(random), 5)
  const [first] = site.machines
  const members = () => site.statusAt(first).members.map((it) => ({ ...it, zone: ZONES[it.id] }))
  const add = async (id) => {
    await site.untilFullStrength()
    await join(site, site.newMachine(id, random), random)
    await site.untilFullStrength()
  }
  await runVirtually(site.world, site.network, async () => {
    for (const machine of site.machines) machine.start()
    await add('n6')
    expect(planVotes(members())).toEqual([{ kind: 'drain', id: 'n3' }])

    await first.call((cluster) => cluster.members.data.setDraining('n3', true))
    await site.until('progress', () => (members().length === 5 ? undefined : 'n3 is a member'))
    site.machines[2].kill()
    site.machines = site.machines.toSpliced(2, 1)
    await add('n3')
    expect(planVotes(members())).toEqual([])

    const {
      a: lost,
      c: [survivor],
    } = Object.groupBy(site.machines, ({ id }) => ZONES[id])
    for (const machine of lost) machine.losePower()
    const put = { kind: 'put', key: 'after', value: 'the loss' }
    const written = await survivor.call(({ control }) =>
      control.write([put], { requestId: 'after' }),
    )
    expect(written).toMatchObject({ ok: true })
  })
})
