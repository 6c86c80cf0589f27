import { EventEmitter, once } from 'node:events'
import { expect, test } from 'vitest'
import type { NodeId, RequestId } from '../../../src/base/ids.ts'
import { LEVEL } from '../../../src/cluster/feature.ts'
import {
  type ConsensusDirectory,
  openConsensusDirectory,
} from '../../../src/cluster/membership/consensus-directory.driver.ts'
import type { Storage } from '../../../src/storage/storage.disk.ts'
import { useVirtualTime } from '../../support/fixture/virtual-time.ts'
import { DiskTwin } from '../../support/twin/disk.ts'
import { openTwinStorage } from '../fixture.ts'

const n1 = 'n1' as NodeId

function open(disk: DiskTwin, storage: Storage): Promise<ConsensusDirectory> {
  return openConsensusDirectory({
    disk,
    directory: '/data',
    storage,
    cluster: 'test',
    self: n1,
    founding: { kind: 'form', founders: new Map([[n1, '']]) },
    meter: { applied() {}, synced() {}, saved() {} },
  })
}

const outlet = { send() {}, applied() {}, violated() {}, ticked() {}, restMs() {} }

function write({ consensus }: ConsensusDirectory, key: string) {
  return consensus.control.write([{ kind: 'put', key, value: '' }], {
    requestId: `put ${key}` as RequestId,
  })
}

test('a replica that meets a bug of its own says so and is silent from then on', async () => {
  const disk = new DiskTwin()
  const storage = await openTwinStorage(disk)
  const home = await open(disk, storage)
  const { consensus } = home
  consensus.start(outlet)
  await write(home, 'a')
  consensus.machine.apply = () => {
    throw new Error('a bug')
  }
  const lost = write(home, 'b')
  expect(await consensus.failed).toMatchObject({ message: 'a bug' })
  await consensus.close()
  expect(await lost).toMatchObject({ ok: false, error: { kind: 'outcome-unknown' } })
  await storage.close()
})

test('the write that finds the disk full names it, like the writes after it', async () => {
  useVirtualTime()
  const disk = new DiskTwin()
  const storage = await openTwinStorage(disk)
  const home = await open(disk, storage)
  home.consensus.start(outlet)
  await write(home, 'a')
  disk.capacityBytes = 0
  const reason = 'the disk is full'
  expect((await write(home, 'b')).error).toEqual({ kind: 'outcome-unknown', reason })
  expect((await write(home, 'c')).error).toEqual({ kind: 'unavailable', reason })
  expect(await home.consensus.control.get('a')).toMatchObject({ ok: true })
  await home.consensus.close()
  await storage.close()
})

/** The level of a program that comes after this one. */
const NEXT = LEVEL + 1

test('a replica that has stopped at a command says so, and does not open again', async () => {
  const disk = new DiskTwin()
  const storage = await openTwinStorage(disk)
  const { consensus } = await open(disk, storage)
  const ticks = new EventEmitter()
  consensus.start({ ...outlet, ticked: () => ticks.emit('tick') })
  await consensus.control.execute({ kind: 'announce', node: n1, knows: NEXT })
  await consensus.control.execute({ kind: 'enable', upTo: NEXT })
  const newer = { kind: 'announce', node: n1, knows: NEXT, format: NEXT } as const
  const unknown = consensus.control.execute(newer)
  while (consensus.stalled === undefined) await once(ticks, 'tick')
  // The decision goes to the log.
  await once(ticks, 'tick')
  expect(consensus.stalled).toContain(`format ${NEXT}`)
  await consensus.close()
  expect(await unknown).toMatchObject({ ok: false, error: { kind: 'outcome-unknown' } })
  await expect(open(disk, storage)).rejects.toMatchObject({ code: 'data-format-newer' })
  await storage.close()
})

test('a write that no record of the log can hold is a bug of its caller, and of nobody else', async () => {
  const disk = new DiskTwin()
  const storage = await openTwinStorage(disk)
  const home = await open(disk, storage)
  home.consensus.start(outlet)
  // Each of these takes seven bytes in the log.
  const value = '\u0001'.repeat(65_536)
  const operations = Array.from(
    { length: 40 },
    (_, i) => ({ kind: 'put', key: `${i}`, value }) as const,
  )
  const requestId = 'large' as RequestId
  const { control } = home.consensus
  await expect(control.write(operations, { requestId })).rejects.toThrow('the write is too large')
  expect(await control.write(operations.slice(0, 16), { requestId })).toMatchObject({ ok: true })
  await home.consensus.close()
  await storage.close()
})
