/** Build caches in backups and on damaged disks. */
import { hash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { MiB, startNode } from '../../backup/fixture.ts'
import { noise } from '../protocol/client.ts'

const ADD = 'repo add outputs --type cache --size 100MB'

const entry = (digit: string) => `/repository/outputs/${digit.repeat(32)}`

function filesBelow(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((each) => each.isFile())
    .map((each) => join(each.parentPath, each.name))
}

test('a backup has the settings of a cache, and of its files only those that were deployed too', async () => {
  const admin = await startNode()
  await admin.json(...ADD.split(' '))
  const [cached, shared] = [noise(MiB, 'cached'), noise(MiB, 'shared')]
  await admin.deploy(entry('a'), cached)
  await admin.deploy(entry('b'), shared)
  await admin.deploy(entry('c'), Buffer.from('a small output'))
  await admin.json('backup', 'create', 'out')
  // The blob is in the first backup's list already, as one of the cache.
  const jar = '/repository/releases/com/acme/app/1.0/app-1.0.jar'
  await admin.deploy(jar, shared)
  await admin.json('backup', 'create', 'out')
  await admin.json('backup', 'verify', 'out')
  const objects = filesBelow(join(admin.home, 'out')).map((file) => readFileSync(file))
  const has = (bytes) => objects.some((object) => object.includes(bytes))
  expect([has(cached), has('a small output'), has(shared)]).toEqual([false, false, true])

  const next = await startNode(admin.home)
  await next.json('backup', 'restore', 'out')
  expect(await next.digest(jar)).toBe(hash('sha256', shared))
  expect(await next.digest(entry('b'))).toBe(404)
  await expect
    .poll(async () => (await next.json('repo', 'list')).repositories)
    .toContainEqual(expect.objectContaining({ name: 'outputs', size: 100 * MiB, entries: 0 }))
})

test('an entry that is damaged near its end is a miss, until it is uploaded again', async () => {
  const admin = await startNode()
  await admin.json(...ADD.split(' '))
  const output = noise(13 * MiB, 'output')
  await admin.deploy(entry('a'), output)
  const end = output.subarray(-1_000)
  const chunk = filesBelow(join(admin.server.data, 'chunks')).find((file) =>
    readFileSync(file).includes(end),
  )
  writeFileSync(chunk, readFileSync(chunk).fill(0, 1_000, 2_000))
  expect(await admin.digest(entry('a'))).toBe(404)
  await admin.deploy(entry('a'), output)
  expect(await admin.digest(entry('a'))).toBe(hash('sha256', output))
})
