import { chownSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { SliceUsers } from '../../../src/platform/agent/users.disk.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const FIRST = 60_578

function dataDirectory() {
  const root = temporaryDirectory()
  mkdirSync(join(root, 'instances'))
  return root
}

async function numbersOf(root, owners) {
  const users = new SliceUsers(root)
  return (await Promise.all(owners.map((owner) => users.getOrCreate(owner)))).map(
    ({ uid }) => uid - FIRST,
  )
}

test('each slice gets its own number, and keeps it after a restart', async () => {
  const root = dataDirectory()
  expect(await numbersOf(root, ['a.x', 'b.x', 'a.x'])).toEqual([0, 1, 0])
  expect(await numbersOf(root, ['c.x', 'b.x', 'a.x'])).toEqual([2, 1, 0])
})

test.skipIf(process.getuid() !== 0).each([
  ['empty', ''],
  ['cut off', '{"shop.web":605'],
  ['zeros', '\0\0\0\0'],
  ['outdated', `{"shop.web":${FIRST}}`],
])('slices get the owners of their files when users.json is %s', async (_, damaged) => {
  const root = dataDirectory()
  const directories = [
    'jars/d1/instance-shop.web.4',
    'instances/shop.db.2/data',
    'instances/caching.a/data',
    'jars/d2/work-60581',
  ]
  for (const [at, path] of directories.entries()) {
    mkdirSync(join(root, path), { recursive: true })
    chownSync(join(root, path), FIRST + at, FIRST + at)
  }
  writeFileSync(join(root, 'instances/users.json'), damaged)
  const owners = ['new.app', 'service.caching.caching', 'shop.db', 'shop.web']
  expect(await numbersOf(root, owners)).toEqual([4, 2, 1, 0])
})
