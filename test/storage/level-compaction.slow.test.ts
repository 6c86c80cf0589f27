/** google/leveldb#320 on the real LevelDB. Its twin has no tables, so it cannot show the defect. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { concat, text, utf8, viewOf } from '../../src/base/bytes.ts'
import type { EngineOperation, EngineSnapshot } from '../../src/storage/engine.ts'
import { openLevelStore } from '../../src/storage/level.disk.ts'
import { rounds, seeds } from '../support/fixture/seed.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { seededBytes, seededRandom } from '../support/twin/random.ts'
import { openRealStorage, versionsInOneTable } from './level-fixture.ts'

/** Enough for several tables in a level, with values that stay inside LevelDB. */
const KEYS = 6_000
const PARTS = 8

const keyOf = (n: number) => `p${n % PARTS}/${String(n).padStart(6, '0')}`
const boundsOf = (part: number) => ({ gte: utf8(`p${part}`), lt: utf8(`p${part}~`) })
const versionOf = (value?: Uint8Array) => value && viewOf(value).getUint32(0)
const put = (key: string, value: Uint8Array) => ({ kind: 'put', key: utf8(key), value }) as const

type Model = Map<string, number>

/** Reads a part in pages, as a backup does. */
async function readPart(source: Pick<EngineSnapshot, 'scan'>, part: number) {
  const found: string[] = []
  for (let { gte, lt } = boundsOf(part); ;) {
    const page = await source.scan({ gte, lt, limit: 200 })
    if (page.length === 0) return found
    found.push(...page.map(({ key, value }) => `${text(key)}=${versionOf(value)}`))
    gte = concat([page.at(-1).key, Uint8Array.of(0)])
  }
}

function expectedPart(model: Model, part: number): string[] {
  const entries = [...model].filter(([key]) => key.startsWith(`p${part}/`))
  return entries.map(([key, version]) => `${key}=${version}`).sort()
}

test.each(seeds(rounds(2, 6)))(
  'writes, deletes, backups, compactions and restarts never bring an old value back (seed %i)',
  async (seed) => {
    const random = seededRandom(seed)
    const below = (count: number) => Math.floor(random() * count)
    const noise = seededBytes(seed, 1_000_000)
    const directory = temporaryDirectory()
    const model: Model = new Map()
    let storage = await openRealStorage(directory)
    let backups: { part: number; snapshot: EngineSnapshot; expected: string[] }[] = []
    let version = 0

    function change(key: string, deleteShare: number): EngineOperation {
      if (random() < deleteShare) {
        model.delete(key)
        return { kind: 'delete', key: utf8(key) }
      }
      const start = below(noise.length - 2_000)
      const value = noise.slice(start, start + (random() < 0.01 ? 2_000 : 500 + below(400)))
      viewOf(value).setUint32(0, ++version)
      model.set(key, version)
      return put(key, value)
    }

    async function write(): Promise<void> {
      const deleteShare = random() < 0.3 ? 0.3 : 0
      for (let first = 0; first < KEYS; first += 500) {
        const keys = Array.from({ length: 500 }, (_, at) => keyOf(first + at))
        const outcome = await storage.engine.commit(keys.map((key) => change(key, deleteShare)))
        expect(outcome.ok).toBe(true)
      }
    }

    function beginBackup(): void {
      const part = below(PARTS)
      const snapshot = storage.engine.snapshot(boundsOf(part))
      backups.push({ part, snapshot, expected: expectedPart(model, part) })
    }

    async function endBackups(): Promise<void> {
      for (const { part, snapshot, expected } of backups) {
        expect(await readPart(snapshot, part)).toEqual(expected)
        snapshot.release()
      }
      backups = []
    }

    function compact(): Promise<void> {
      const { gte, lt } = boundsOf(below(PARTS))
      return storage.engine.compact(gte, lt)
    }

    /** Leaves a table in level 1 that spans all parts, as a database in use has. */
    async function flush(): Promise<void> {
      await storage.engine.commit([put('p', utf8('0')), put('q', utf8('0'))])
      await storage.engine.compact(utf8('z'), utf8('z~'))
    }

    function staleKeys(): string[] {
      const keys = Array.from({ length: KEYS }, (_, n) => keyOf(n))
      return keys.filter((key) => versionOf(storage.engine.get(utf8(key))) !== model.get(key))
    }

    for (let round = 0; round < 12; round++) {
      if (random() < 0.8) await flush()
      await write()
      if (random() < 0.9) beginBackup()
      await write()
      if (random() < 0.8) await Promise.all([compact(), random() < 0.2 && write()])
      if (random() < 0.7) await endBackups()
      if (backups.length === 0 && random() < 0.15) {
        await storage.close()
        storage = await openRealStorage(directory)
      }
      expect(staleKeys(), `round ${round}`).toEqual([])
      const part = below(PARTS)
      expect(await readPart(storage.engine, part)).toEqual(expectedPart(model, part))
    }
    await endBackups()
    await storage.close()
  },
)

test('automatic compactions keep one version of a key while a backup is open', async () => {
  const directory = temporaryDirectory()
  const { engine, close } = await openRealStorage(directory)
  await engine.commit([put('m', utf8('old'))])
  const snapshot = engine.snapshot({ gte: utf8('m'), lt: utf8('n') })
  const filler = (round: number) =>
    Array.from({ length: 9_000 }, (_, n) =>
      put(`${'az'[n % 2]}${n}`, new Uint8Array(1_000 - round)),
    )
  // Each round fills the table in memory. Two tables sink, and four more start a compaction.
  for (let round = 0; round < 7; round++) {
    await engine.commit(filler(round))
    await engine.commit([put('m', utf8(`${round}`))])
  }
  const log = join(directory, 'engine', 'LOG')
  await expect.poll(() => readFile(log, 'utf8')).toContain('compacted to')
  const found = await snapshot.scan({ gte: utf8('m'), lt: utf8('n'), limit: 9 })
  snapshot.release()
  await close()
  expect(found.map(({ value }) => text(value))).toEqual(['old'])
  expect(versionsInOneTable(join(directory, 'engine'), 'm')).toBe(1)
})

test('a scan under way keeps its state, but keeps no old version in a compaction', async () => {
  const directory = temporaryDirectory()
  const store = await openLevelStore(directory)
  const many = Array.from({ length: 100_000 }, (_, n) => put(`a${n}`, utf8('')))
  await store.write(many, { sync: false })
  await store.compact(utf8('a'), utf8('b'))
  await store.write([put('m', utf8('old'))], { sync: false })
  await store.compact(utf8('l'), utf8('n'))

  const scanning = store.scan({ gte: utf8('a'), lt: utf8('n'), limit: 200_000 })
  await store.write([put('m', utf8('new'))], { sync: false })
  await store.compact(utf8('l'), utf8('n'))
  const found = await scanning
  await store.close()
  expect([found.length, text(found.at(-1).value)]).toEqual([100_001, 'old'])
  expect(versionsInOneTable(directory, 'm')).toBe(1)
})

test('a prefetch under way keeps no old version in a compaction', async () => {
  const directory = temporaryDirectory()
  const store = await openLevelStore(directory)
  const many = Array.from({ length: 2_000 }, (_, n) => put(`a${n}`, seededBytes(n, 100)))
  await store.write(many, { sync: false })
  await store.compact(utf8('a'), utf8('b'))
  await store.write([put('m', utf8('old'))], { sync: false })
  await store.compact(utf8('l'), utf8('n'))

  // So many keys take longer than the write and the compaction.
  const keys = Array.from({ length: 1_000_000 }, (_, n) => many[n % many.length].key)
  const prefetching = store.prefetch(keys)
  expect(prefetching).toBeInstanceOf(Promise)
  await store.write([put('m', utf8('new'))], { sync: false })
  await store.compact(utf8('l'), utf8('n'))
  await prefetching
  expect(text(store.get(utf8('m')))).toBe('new')
  await store.close()
  expect(versionsInOneTable(directory, 'm')).toBe(1)
})

/** Lets pending calls reach LevelDB, whose threads then work while no result is delivered. */
async function blockEventLoop(durationMs: number): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await Promise.resolve()
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs)
}

test('a compaction does not flush a write whose caller has not been told of it', async () => {
  const directory = temporaryDirectory()
  const store = await openLevelStore(directory)
  await store.write([put('m', utf8('old'))], { sync: false })
  await store.compact(utf8('l'), utf8('n'))
  const writing = store.write([put('m', utf8('new'))], { sync: false })
  await blockEventLoop(50)
  const compacting = store.compact(utf8('l'), utf8('n'))
  await blockEventLoop(300)
  expect(versionsInOneTable(directory, 'm')).toBe(1)
  await Promise.all([writing, compacting])
  await store.close()
})
