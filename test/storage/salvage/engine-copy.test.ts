import { createHash } from 'node:crypto'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { text, utf8 } from '../../../src/base/bytes.ts'
import { localDisk } from '../../../src/storage/disk.ts'
import { openLevelStore } from '../../../src/storage/level.disk.ts'
import { copyEngine } from '../../../src/storage/salvage/engine-copy.disk.ts'
import { openStorage } from '../../../src/storage/storage.disk.ts'

const ALL = { gte: new Uint8Array(), lt: Uint8Array.of(255), limit: 10_000 }

let root: string
let copies = 0
/** What the intact engine holds. */
const expected = new Map<string, string>()

const open = (directory: string) =>
  openStorage({ disk: localDisk, directory, openStore: openLevelStore })

/** Half of it can be compressed. */
const contentOf = (seed: string) => createHash('sha512').update(seed).digest('hex').padEnd(256, '.')

async function write(engine, changes: [string, string | undefined][]): Promise<void> {
  for (const [key, value] of changes) {
    if (value === undefined) expected.delete(key)
    else expected.set(key, value)
  }
  await engine.commit(
    changes.map(([key, value]) =>
      value === undefined
        ? { kind: 'delete', key: utf8(key) }
        : { kind: 'put', key: utf8(key), value: utf8(value) },
    ),
  )
}

const many = (prefix: string, count: number, from = 0) =>
  Array.from({ length: count }, (_, at) => `${prefix} ${1_000 + from + at}`).map((key) => [
    key,
    contentOf(key),
  ])

/** One table, and a log that replaces and deletes some of its keys. */
beforeAll(async () => {
  root = mkdtempSync(`${tmpdir()}/aether-salvage-`)
  const first = await open(`${root}/intact`)
  await write(first.engine, [...many('table', 500), ['large', 'L'.repeat(5_000)]])
  await first.close()
  const second = await open(`${root}/intact`)
  await write(second.engine, [
    ['table 1000', undefined],
    ['table 1001', 'replaced'],
  ])
  for (let batch = 0; batch < 30; batch++) await write(second.engine, many('log', 10, 10 * batch))
  await second.close()
})
afterAll(() => rmSync(root, { recursive: true }))

/** Salvages a copy in which `damage` has changed the file, or removed it. */
async function salvage(file?: RegExp, damage?: (bytes: Buffer) => Buffer | undefined) {
  const from = `${root}/damaged-${++copies}`
  cpSync(`${root}/intact`, from, { recursive: true })
  const name = readdirSync(from, { recursive: true }).find((each) => file?.test(each))
  if (name !== undefined) {
    const damaged = damage(readFileSync(`${from}/${name}`))
    if (damaged === undefined) rmSync(`${from}/${name}`)
    else writeFileSync(`${from}/${name}`, damaged)
  }
  const storage = await open(`${root}/copy-${copies}`)
  const copy = await copyEngine({ from, to: storage.engine, scratch: `${root}/scratch` })
  const entries = await storage.engine.scan(ALL)
  await storage.close()
  const found = new Map(entries.map(({ key, value }) => [text(key), text(value)]))
  expect([...found].filter(([key, value]) => expected.get(key) !== value)).toEqual([])
  return { ...copy, lost: [...expected.keys()].filter((key) => !found.has(key)) }
}

const zeroed = (bytes: Buffer) => bytes.fill(0, 8_192, 12_288)

test('an intact engine is copied whole, without what was replaced or deleted', async () => {
  expect(await salvage()).toEqual({ gaps: [], damagedKeys: [], lost: [] })
})

test('a bad sector of a table loses only the keys between the neighbours that it names', async () => {
  const { gaps, lost } = await salvage(/\.ldb$/, zeroed)
  expect(gaps).toHaveLength(1)
  const [before, after] = gaps[0].neighbours.map(text)
  expect(lost).toEqual([...expected.keys()].filter((key) => key > before && key < after))
  expect(lost.length).toBeGreaterThan(0)
  expect(lost.length).toBeLessThan(70)
})

test('one flipped bit of a table is noticed', async () => {
  const { gaps } = await salvage(/\.ldb$/, (bytes) => bytes.fill(bytes[9_000] ^ 1, 9_000, 9_001))
  expect(gaps).toHaveLength(1)
})

test('a table without its footer is read block by block', async () => {
  const { gaps, lost } = await salvage(/\.ldb$/, (bytes) => bytes.subarray(0, -20))
  expect([gaps.length, lost]).toEqual([1, []])
})

test('a missing table is named', async () => {
  const { gaps } = await salvage(/\.ldb$/, () => undefined)
  expect(gaps).toEqual([{ file: expect.stringMatching(/\.ldb$/), neighbours: [] }])
})

test('a log is read on after a bad sector', async () => {
  const { gaps, lost } = await salvage(/\d\.log$/, zeroed)
  expect(gaps).toHaveLength(1)
  expect([20, 30]).toContain(lost.length)
})

test('a log that is cut off loses its last batch', async () => {
  const { gaps, lost } = await salvage(/\d\.log$/, (bytes) => bytes.subarray(0, -100))
  expect(gaps).toHaveLength(1)
  expect(lost).toEqual(many('log', 10, 290).map(([key]) => key))
})

test('without its manifest all tables and logs are read', async () => {
  expect((await salvage(/MANIFEST/, (bytes) => bytes.fill(0))).lost).toEqual([])
})

test('a damaged large value is left out by its key', async () => {
  const { damagedKeys, lost } = await salvage(/^values\/./, (bytes) => bytes.fill(0, 10, 20))
  expect([damagedKeys.map(text), lost]).toEqual([['large'], ['large']])
})
