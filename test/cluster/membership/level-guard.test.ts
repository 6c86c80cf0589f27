import { expect, test } from 'vitest'
import { GUARDED_LEVEL, LEVEL } from '../../../src/cluster/feature.ts'
import { SnapshotFile } from '../../../src/storage/snapshot.disk.ts'
import { DiskTwin } from '../../support/twin/disk.ts'
import { openTwinStorage } from '../fixture.ts'
import { n1, openLoneMember } from './lone-member.ts'

const NEWER = { code: 'data-format-newer' }

async function raiseLevel({ control }, level: number) {
  const announce = control.execute({ kind: 'announce', node: n1, knows: level })
  await Promise.all([announce, control.execute({ kind: 'enable', upTo: level })])
}

test('a node stops when it learns of a level above its own', async () => {
  const disk = new DiskTwin()
  const storage = await openTwinStorage(disk)
  const member = await openLoneMember(storage, disk, '/data')
  await raiseLevel(member, LEVEL + 1)
  expect(await member.failed).toMatchObject({
    ...NEWER,
    message: expect.stringContaining(`level ${LEVEL + 1}`),
    next: expect.stringContaining('Install that version again'),
  })
  await member.close()
  await storage.close()
})

test('a reader of format 1 opens the identity until the guarded level is reached', async () => {
  const disk = new DiskTwin()
  const storage = await openTwinStorage(disk)
  const path = '/data/consensus/identity'
  const read = () => SnapshotFile.open({ disk, path, failStop: storage.failStop })
  const member = await openLoneMember(storage, disk, '/data')
  await raiseLevel(member, GUARDED_LEVEL - 1)
  expect((await read()).format).toBe(1)
  await raiseLevel(member, GUARDED_LEVEL)
  await member.close()
  await expect(read()).rejects.toMatchObject(NEWER)
  await (await openLoneMember(storage, disk, '/data')).close()
  await storage.close()
})
