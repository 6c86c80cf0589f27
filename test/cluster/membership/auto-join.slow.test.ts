/** Nodes that all have the same settings, over TCP. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { LEVEL } from '../../../src/cluster/feature.ts'
import { foundingOf } from '../../../src/cluster/peering.driver.ts'
import { SECRET } from '../wire/fixture.ts'
import { freeAddress, type RunningMember, startMember } from './member-at-peers.ts'

/** Nothing is drained until all members have reported their level. */
const VITALS = {
  boot: 'boot',
  startedMs: 0,
  isReady: true,
  diskTotalBytes: 0,
  diskFreeBytes: 0,
  missingChunks: 0,
  hasAllChunks: true,
  lagging: [],
  isFull: false,
  uploadsBegun: 0,
  oldestUpload: 0,
  removedBlobs: 0,
  level: LEVEL,
}

const running = new Map<string, RunningMember>()
const addresses = new Map<string, string>()
let said: string[] = []

beforeEach(async () => {
  said = []
  for (const id of ['n1', 'n2', 'n3']) addresses.set(id, await freeAddress())
})

afterEach(async () => {
  for (const id of [...running.keys()]) await stop(id)
})

async function start(self: string, { disk = undefined, peers = addresses } = {}): Promise<void> {
  const address = addresses.get(self)
  const peering = { name: 'test', id: self, secret: SECRET, autoJoin: true, address, peers }
  const founding = foundingOf({ ...peering, listen: address }, (_, message, detail) =>
    said.push(`${message} ${JSON.stringify(detail)}`),
  )
  running.set(self, await startMember({ self, founding, address, disk }))
}

async function stop(id: string) {
  const { close, disk } = running.get(id)
  running.delete(id)
  await close()
  return disk.kill()
}

const member = (id: string) => running.get(id).member

async function allVote(): Promise<void> {
  for (const id of addresses.keys()) {
    await expect.poll(() => member(id).voters).toEqual([...addresses.keys()])
    await expect.poll(() => member(id).unavailableReason()).toBeUndefined()
  }
}

async function failsToReach(peer: string): Promise<void> {
  await expect.poll(() => said.join('\n')).toContain(`is unreachable {"peer":"${peer}"`)
}

test('the first node founds the cluster when all others have answered, and adds them', async () => {
  await start('n2')
  const first = start('n1')
  await failsToReach('n3')
  expect(running.has('n1')).toBe(false)
  await start('n3')
  await first
  await allVote()
  // These members hold no data, so no partition ever gets its copies.
  expect(member('n2').readiness.newcomerReason()).toContain(
    'until all partitions are fully replicated',
  )
  expect(member('n1').readiness.newcomerReason()).toBeUndefined()
  expect([...running.keys()].filter((id) => member(id).isFounder)).toEqual(['n1'])
})

test('the founder of a cluster that grew from one returns from a lost disk as a new member', async () => {
  await start('n1', { peers: new Map([['n1', addresses.get('n1')]]) })
  await Promise.all([start('n2'), start('n3')])
  await allVote()
  const founder = await stop('n1')
  await start('n1', { disk: founder })
  await allVote()

  // Two empty nodes are a majority, and still found nothing while the third is away.
  const disks = { n2: await stop('n2'), n3: await stop('n3') }
  await stop('n1')
  await start('n2')
  said = []
  const emptied = start('n1')
  await failsToReach('n3')
  expect(running.has('n1')).toBe(false)
  await start('n3', { disk: disks.n3 })
  await emptied
  await stop('n2')
  await start('n2', { disk: disks.n2 })

  expect(member('n1').isFounder).toBe(false)
  await expect.poll(() => member('n1').unavailableReason()).toContain('aether cluster remove n1')
  await expect.poll(() => member('n2').status().waiting).toMatchObject([{ id: 'n1' }])
  expect(member('n1').status().epoch).toBe(0)
  await expect.poll(() => member('n2').remove('n1', true)).toMatchObject({ ok: true })
  await allVote()
})

test('a member that is being drained asks load balancers to leave it out', async () => {
  await Promise.all([...addresses.keys()].map((id) => start(id)))
  await allVote()
  for (const id of addresses.keys()) member(id).roles.setVitals(VITALS)
  await expect.poll(() => member('n2').data.setDraining('n1', true)).toBeUndefined()
  await expect.poll(() => member('n1').readiness.drainReason()).toBe('is being drained')
  expect(member('n2').readiness.drainReason()).toBeUndefined()
  await expect.poll(() => member('n2').data.setDraining('n1', false)).toBeUndefined()
  await expect.poll(() => member('n1').readiness.drainReason()).toBeUndefined()
})

test('a member that was removed is not added again with its disk', async () => {
  await Promise.all([...addresses.keys()].map((id) => start(id)))
  await allVote()
  const disk = await stop('n3')
  await expect.poll(() => member('n1').remove('n3', true)).toMatchObject({ ok: true })
  await start('n3', { disk })
  expect(await member('n3').failed).toMatchObject({ code: 'membership-lost' })
  expect(member('n1').status()).toMatchObject({
    members: [{ id: 'n1' }, { id: 'n2' }],
    waiting: [],
  })
})
