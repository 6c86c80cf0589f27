import { chownSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { SliceUsers } from '../../../src/platform/agent/users.disk.ts'
import { hasAccount } from '../../../src/platform/isolation/accounts.process.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const FIRST = 60_706

function dataDirectory() {
  const root = temporaryDirectory()
  mkdirSync(join(root, 'instances'))
  return root
}

async function numbersOf(root, owners, isTaken) {
  const users = new SliceUsers(root, isTaken)
  return (await Promise.all(owners.map((owner) => users.getOrCreate(owner)))).map(
    ({ uid }) => uid - FIRST,
  )
}

test('each slice gets its own number, and keeps it after a restart', async () => {
  const root = dataDirectory()
  expect(await numbersOf(root, ['a.x', 'b.x', 'a.x'])).toEqual([0, 1, 0])
  expect(await numbersOf(root, ['c.x', 'b.x', 'a.x'])).toEqual([2, 1, 0])
})

test('a slice keeps an id of the former range, unless an account has taken it', async () => {
  const root = dataDirectory()
  writeFileSync(join(root, 'instances/users.json'), '{"a.x":60578,"b.x":60579}')
  const isTaken = async (id) => id === 60_578 || id === FIRST + 1
  const expected = [0, 60_579 - FIRST, 2]
  expect(await numbersOf(root, ['a.x', 'b.x', 'c.x'], isTaken)).toEqual(expected)
  expect(await numbersOf(root, ['a.x', 'b.x', 'c.x'])).toEqual(expected)
})

test.runIf(process.platform === 'linux')("the machine's accounts are looked up", async () => {
  expect([await hasAccount(0), await hasAccount(FIRST)]).toEqual([true, false])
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
