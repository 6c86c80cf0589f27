/** When founders with empty disks form a cluster, over TCP. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import { skipFile } from '../../../src/cluster/membership/formation.driver.ts'
import type { DiskTwin } from '../../support/twin/disk.ts'
import { freeAddress, type RunningMember, startMember } from './member-at-peers.ts'

const IDS = ['n1', 'n2', 'n3'] as [NodeId, NodeId, NodeId]
const [n1, n2, n3] = IDS
const PATIENCE = { timeout: 20_000 }

const running = new Map<NodeId, RunningMember>()
const roster = new Map<NodeId, string>()

beforeEach(async () => {
  for (const id of IDS) roster.set(id, await freeAddress())
})

afterEach(async () => {
  for (const id of [...running.keys()]) await stop(id)
})

async function start(self: NodeId, disk?: DiskTwin): Promise<void> {
  const founding = { kind: 'form', founders: roster } as const
  const address = roster.get(self) ?? ''
  running.set(self, await startMember({ self, founding, address, ...(disk && { disk }) }))
}

async function stop(id: NodeId): Promise<DiskTwin> {
  const { close, disk } = running.get(id)!
  running.delete(id)
  await close()
  return disk.kill()
}

function member(id: NodeId) {
  return running.get(id)!.member
}

async function startTwoThatWait(): Promise<void> {
  for (const id of [n1, n2]) await start(id)
  for (const id of [n1, n2]) {
    await expect
      .poll(() => member(id).unavailableReason(), PATIENCE)
      .toContain('aether cluster form --without n3')
    expect(member(id).status()).toMatchObject({ epoch: 1, hasQuorum: false })
  }
}

test('two emptied founders wait for the third, which tells them of its cluster', async () => {
  for (const id of IDS) await start(id)
  await expect.poll(() => member(n3).status().epoch, PATIENCE).toBe(4)
  const kept = await stop(n3)
  for (const id of [n1, n2]) await stop(id)
  await startTwoThatWait()
  await start(n3, kept)
  for (const id of [n1, n2]) {
    expect(await member(id).failed).toMatchObject({ code: 'membership-lost' })
    expect(member(id).status().slot).toBe(0)
  }
})

test('one command lets a majority begin, and the late founder needs only one of them', async () => {
  await startTwoThatWait()
  const { disk } = running.get(n1)!
  await (await disk.open(skipFile('/data', n3), 'create')).close()
  await expect.poll(() => member(n2).status().partitions, PATIENCE).toBeDefined()
  expect(await disk.exists(skipFile('/data', n3))).toBe(false)
  await stop(n1)
  await start(n3)
  await expect.poll(() => member(n3).status().epoch, PATIENCE).toBe(4)
})
