import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Level } from 'level'
import { describe, expect, test } from 'vitest'
import { text, utf8 } from '../../src/base/bytes.ts'
import { openLevelStore } from '../../src/storage/level.disk.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { seededBytes } from '../support/twin/random.ts'

const TABLE_BYTES = 1_024 * 1_024

/** Longer than a block, so that its first version completes a table that is almost full. */
const KEY = `m${Buffer.from(seededBytes(1, 4_000)).toString('hex')}`

const openRaw = (directory: string) => new Level(directory, { maxFileSize: TABLE_BYTES })

/** Does what 0.6.0 did during a backup. Level 1 then has the two versions of `KEY` in two tables. */
async function splitKey(directory: string, newer: string | undefined): Promise<void> {
  const raw = openRaw(directory)
  const flush = () => raw.compactRange('~', '~')
  // The first two tables sink to level 2, and the third to level 1.
  for (const keys of ['ab', 'xy', 'az']) {
    await raw.batch([...keys].map((key) => ({ type: 'put', key, value: '' })))
    await flush()
  }
  await raw.put('b', seededBytes(2, TABLE_BYTES - 2_000), { valueEncoding: 'view' })
  await raw.put(KEY, 'old')
  await raw.put('y', '')
  const backup = raw.snapshot()
  await (newer === undefined ? raw.del(KEY) : raw.put(KEY, newer))
  await raw.put('0', '')
  // Level 2 has no key in this range, so the compaction ends in level 1.
  await raw.compactRange('0', '1')
  await backup.close()
  await raw.close()
}

/** Moves the table with the newer version down, and returns what `get` finds afterwards. */
async function moveNewerDown(directory: string): Promise<string | undefined> {
  const raw = openRaw(directory)
  await raw.open()
  await raw.compactRange('a', 'b')
  const value = await raw.get(KEY)
  await raw.close()
  return value
}

async function startAndGet(directory: string): Promise<string | undefined> {
  const store = await openLevelStore(directory)
  const value = store.get(utf8(KEY))
  await store.close()
  return value && text(value)
}

describe.each([
  ['replaced', 'new'],
  ['deleted', undefined],
])('a %s key that 0.6.0 has split across two tables', (_, newer) => {
  test('returns with its old value in LevelDB alone', async () => {
    const directory = temporaryDirectory()
    await splitKey(directory, newer)
    expect(await moveNewerDown(directory)).toBe('old')
  })

  test('is safe in later compactions after one start', async () => {
    const directory = temporaryDirectory()
    await splitKey(directory, newer)
    expect(await startAndGet(directory)).toBe(newer)
    expect(await moveNewerDown(directory)).toBe(newer)
  })
})

test('a key that already returns its old value has the newer value after a start', async () => {
  const directory = temporaryDirectory()
  await splitKey(directory, 'new')
  expect(await moveNewerDown(directory)).toBe('old')
  expect(await startAndGet(directory)).toBe('new')
})

test('the check is repeated after a downgrade, but not after a restart', async () => {
  const directory = temporaryDirectory()
  const read = (name: string) => readFile(join(directory, name), 'utf8')
  await startAndGet(directory)
  expect(await read('CHECKED')).toBe(await read('CURRENT'))
  await splitKey(directory, 'new')
  expect(await moveNewerDown(directory)).toBe('old')

  const checked = await read('CHECKED')
  await writeFile(join(directory, 'CHECKED'), await read('CURRENT'))
  expect(await startAndGet(directory)).toBe('old')
  await writeFile(join(directory, 'CHECKED'), checked)
  expect(await startAndGet(directory)).toBe('new')
})

test('a directory opens after a power loss has left its first manifest empty', async () => {
  const directory = temporaryDirectory()
  await writeFile(join(directory, 'CURRENT'), 'MANIFEST-000001\n')
  await writeFile(join(directory, 'MANIFEST-000001'), '')
  expect(await startAndGet(directory)).toBeUndefined()
})

test.each(['CURRENT', 'MANIFEST'])('a missing %s is damage, and all tables stay', async (name) => {
  const directory = temporaryDirectory()
  await splitKey(directory, 'new')
  const names = await readdir(directory)
  const lost = names.find((each) => each.startsWith(name))
  await rm(join(directory, lost))
  await expect(openLevelStore(directory)).rejects.toMatchObject({
    code: 'data-damaged',
    message: expect.stringContaining(`${lost} is missing`),
  })
  expect(await readdir(directory)).toEqual(names.filter((each) => each !== lost))
})
