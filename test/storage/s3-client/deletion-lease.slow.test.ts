/** Claimants with a control state each, and one store that has no conditional writes. */
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { err, ok } from '../../../src/base/result.ts'
import { ChunkObjects } from '../../../src/cluster/blob/offload/chunk-objects.driver.ts'
import {
  DeletionLease,
  LEASES_KEY,
} from '../../../src/cluster/blob/offload/deletion-lease.driver.ts'
import { openS3 } from '../../../src/storage/s3-client/s3.http.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { startProvider } from './provider.ts'

const MINUTE = 60_000

let provider: Awaited<ReturnType<typeof startProvider>>

beforeEach(async () => {
  provider = await startProvider()
  vi.useFakeTimers({ toFake: ['performance'] })
})

afterEach(() => vi.useRealTimers())

/** A process on `state`, the control state of a data directory. */
async function start(state = new Map(), incarnation = 'a', inodes = '2/12') {
  const control = {
    get: async (key) => ok(state.get(key)),
    async write([{ key, value }], { preconditions: [{ revision }] }) {
      const found = state.get(key)?.revision
      if ((found ?? 'absent') !== revision) return err({ kind: 'conflict' })
      return ok(state.set(key, { value, revision: (found ?? 0) + 1 }).size)
    },
  }
  const store = await openS3({ bucket: 'bucket', prefix: '' })
  onTestFinished(() => store.close())
  const installationFile = `${temporaryDirectory()}/folder`
  const requireOutside = async () => {}
  const objects = new ChunkObjects({ store, control, installationFile, requireOutside })
  const dataDirectory = { incarnation, inodes }
  const options = { store, objects, control, dataDirectory, checkMs: MINUTE, report() {} }
  return Object.assign(new DeletionLease(options), { state })
}

/** Whether each of them may delete at any time within the next minutes. */
async function everHeld(minutes: number, ...leases: DeletionLease[]): Promise<boolean[]> {
  const held = leases.map(() => false)
  for (let minute = 0; minute < minutes; minute++) {
    const now = await Promise.all(leases.map((lease) => lease.isHeld()))
    for (const at of held.keys()) held[at] ||= now[at]
    vi.advanceTimersByTime(MINUTE)
  }
  return held
}

test('the members of a cluster share a lease, also after restarts and renewals', async () => {
  const first = await start()
  const members = [first, await start(first.state, 'b', '2/13'), await start(first.state, 'c')]
  expect(await everHeld(13, ...members)).toEqual([true, true, true])
  const before = [...provider.objects.keys()]
  vi.advanceTimersByTime(60 * MINUTE)
  expect(await everHeld(1, first)).toEqual([true])
  expect([...provider.objects.keys()]).toHaveLength(1)
  expect([...provider.objects.keys()]).not.toEqual(before)
  const [restarted, replaced] = [await start(first.state), await start(first.state, 'd', '2/14')]
  expect(await everHeld(12, restarted, replaced)).toEqual([true, true])
})

test('a copy and its running original stop each other, until the lease of the copy is removed', async () => {
  const original = await start()
  await original.check()
  const copy = await start(new Map(original.state))
  await copy.check()
  expect(await everHeld(12, original, copy)).toEqual([false, false])
  expect(copy.failure).toContain('another cluster with a copy of this data')
  expect(await everHeld(12, original)).toEqual([false])
  provider.objects.delete(/aws s3 rm s3:\/\/bucket\/(\S*)/.exec(original.failure)[1])
  expect(await everHeld(12, original)).toEqual([true])
})

test('removing the lease of a claimant that still runs frees nobody', async () => {
  const original = await start()
  await original.check()
  const copy = await start(new Map(original.state))
  await everHeld(3, original, copy)
  provider.objects.clear()
  expect(await everHeld(13, original, copy)).toEqual([false, false])
})

test('an older copy deletes nothing while the original is stopped, for 30 days', async () => {
  const original = await start()
  await original.check()
  const snapshot = new Map(original.state)
  await (await start(original.state)).check()
  const [lease] = provider.objects.values()
  const copy = await start(snapshot)
  lease.modifiedMs -= 29 * 86_400_000
  expect(await everHeld(12, copy)).toEqual([false])
  lease.modifiedMs -= 2 * 86_400_000
  expect(await everHeld(12, copy)).toEqual([true])
})

test.each([[['a']], [['a', 'b', 'c']]])(
  'so does a copy of the nodes %j, which have not run since',
  async (disks) => {
    const state = new Map()
    for (const disk of disks) await (await start(state, disk)).check()
    const copied = new Map(state)
    const copies = await Promise.all(disks.map((disk) => start(copied, disk, '2/99')))
    expect(await everHeld(12, ...copies)).not.toContain(true)
  },
)

/** Rewrites the record of the leases as a node of 0.12.0 does. */
function renewAsBefore(state, directoryId?: string) {
  const { value, revision } = state.get(LEASES_KEY)
  const { names } = JSON.parse(value)
  state.set(LEASES_KEY, { value: JSON.stringify({ names, directoryId }), revision: revision + 1 })
}

test.each([
  ['2/12', true],
  ['25/12', false],
])('a single node of 0.12.0 at inode 2, upgraded at %s, may delete: %s', async (inodes, isHeld) => {
  const original = await start()
  await original.check()
  renewAsBefore(original.state, '2')
  expect(await everHeld(12, await start(original.state, 'a', inodes))).toEqual([isHeld])
})

test('a member records its directory again after a member of 0.12.0 has renewed', async () => {
  const member = await start()
  await member.check()
  renewAsBefore(member.state)
  expect(await everHeld(12, member)).toEqual([true])
  expect(await everHeld(12, await start(new Map(member.state), 'a', '2/99'))).toEqual([false])
})

test('a restored cluster, which has another installation, stops nobody', async () => {
  expect(await everHeld(12, await start(), await start())).toEqual([true, true])
})

test('after an outage the wait begins again, since a rival could not write either', async () => {
  const lease = await start()
  expect(await everHeld(12, lease)).toEqual([true])
  provider.refusal = [403, 'AccessDenied', 'no']
  expect(await everHeld(1, lease)).toEqual([false])
  provider.refusal = undefined
  expect(await everHeld(9, lease)).toEqual([false])
  expect(await everHeld(3, lease)).toEqual([true])
})
