import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, expect, test } from 'vitest'
import { Caches } from '../../../src/cache/caches.ts'
import type { NamedCache } from '../../../src/cache/named-cache.ts'
import { CacheFiles } from '../../../src/cache/persistent/cache-files.disk.ts'
import { Frame } from '../../../src/cache/persistent/frame.ts'
import { FrameFile } from '../../../src/cache/persistent/frame-file.disk.ts'
import type { CacheJournal } from '../../../src/cache/persistent/journal.disk.ts'
import { replay } from '../../../src/cache/persistent/saved-cache.ts'
import type { CacheSettings } from '../../../src/cache/settings.ts'
import { cacheEngineConformance, span } from '../../support/conformance/cache-engine.ts'
import { rounds, SEED } from '../../support/fixture/seed.ts'
import { seededRandom } from '../../support/twin/random.ts'

const SETTINGS: CacheSettings = { eviction: 'lru', engine: 'persistent' }
const NAME = 'shop/prices'

const ends: (() => unknown)[] = []
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end()
})

/** A process of the caches with its files. */
function start(directory = newDirectory(), bytesMax = 64 * 1_024 ** 2) {
  const faults: string[] = []
  const files = new CacheFiles(directory, (reason) => faults.push(reason))
  ends.push(() => files.close())
  const caches = new Caches({ bytesMax, nowMs: 1_000, seed: [1, 2], journals: files })
  files.restore(caches)
  return { directory, files, caches, faults, cache: caches.open(NAME, SETTINGS) }
}

function newDirectory(): string {
  const directory = fs.mkdtempSync(join(tmpdir(), 'aether-caches-'))
  ends.push(() => fs.rmSync(directory, { recursive: true }))
  return directory
}

function filesIn(directory: string): readonly string[] {
  const all = fs.readdirSync(directory, { recursive: true, withFileTypes: true })
  return all.flatMap((file) => (file.isFile() ? join(file.parentPath, file.name) : []))
}

function contentOf({ engine }: NamedCache): Record<string, string> {
  const content: Record<string, string> = {}
  let cursor = 0
  do {
    cursor = engine.scan(cursor, (entry) => {
      const value = Buffer.alloc(engine.valueSizeOf(entry))
      engine.copyValue(entry, value, 0)
      const items = Array.from({ length: engine.itemCountOf(entry) }, (_, place) => {
        const item = engine.itemAt(entry, place)
        return ` ${Buffer.from(engine.itemKeyOf(item))}=${Buffer.from(engine.itemValueOf(item))}`
      })
      const about = [engine.kindOf(entry), engine.expiryOf(entry)].join() + items.join('')
      content[Buffer.from(engine.keyOf(entry)).toString()] = `${value} ${about}`
    })
  } while (cursor !== 0)
  return content
}

/** Changes are written after the turn in which they were made. */
const turn = () => new Promise((resolve) => setImmediate(resolve))

/** What another process finds when this one is killed now. */
function successorOf(directory: string) {
  const copy = newDirectory()
  fs.cpSync(directory, copy, { recursive: true })
  return start(copy)
}

cacheEngineConformance((bounds, bytesMax) => {
  const { caches } = start(undefined, bytesMax)
  const { engine } = caches.open('shop/other', { ...bounds, engine: 'persistent' })
  return { engine, advance: (nowMs) => caches.advance(nowMs) }
})

test('a cache is there after the end of its process, with everything about it', async () => {
  const { directory, caches } = start()
  const uses = [{ slice: 'com.acme:shop', digest: 'd1', settings: SETTINGS }]
  const cache = Object.assign(caches.open(NAME, SETTINGS), { epoch: 7, number: 3, uses })
  cache.put(span('tea'), span('1'), 1, 5_000_000)
  cache.put(span('milk'), span('2'), 0, 0)
  cache.expire(span('milk'), cache.engine.peek(span('milk')), 6_000_000)
  cache.put(span('wine'), span('3'), 0, 0)
  cache.delete(span('wine'), cache.engine.peek(span('wine')))
  caches.open('shop/short-lived').put(span('a'), span('1'), 0, 0)
  await turn()
  const next = successorOf(directory).caches
  const restored = next.find(NAME)
  expect(contentOf(restored as NamedCache)).toEqual({ tea: '1 1,5000000', milk: '2 0,6000000' })
  expect(restored).toMatchObject({ epoch: 7, number: 3, isPartial: false, uses })
  expect(restored?.settings).toEqual(SETTINGS)
  expect(next.find('shop/short-lived')).toBeUndefined()
})

test('items are there again, and those that were deleted are not', async () => {
  const { directory, cache } = start()
  const { engine } = cache
  for (const key of ['a', 'b']) cache.put(span(key), span(''), 2, 0)
  for (const item of ['1', '2', '3']) {
    for (const key of ['a', 'b'])
      cache.putItem(span(key), engine.peek(span(key)), span(item), span('x'))
  }
  cache.deleteItem(span('a'), engine.peek(span('a')), span('2'))
  cache.rename(span('a'), engine.peek(span('a')), span('c'))
  cache.delete(span('b'), engine.peek(span('b')))
  await turn()
  const restored = successorOf(directory).cache
  expect(contentOf(restored)).toEqual({ c: ' 2,0 1=x 3=x' })
})

test('what was evicted and deleted does not come back', async () => {
  const { directory, caches } = start()
  const cache = caches.open('shop/small', { ...SETTINGS, entriesMax: 2 })
  for (const key of ['a', 'b', 'c']) cache.put(span(key), span(key), 0, 0)
  await turn()
  const restored = successorOf(directory).caches.find('shop/small') as NamedCache
  expect(contentOf(restored)).toEqual({ b: 'b 0,0', c: 'c 0,0' })
})

test('a file that is cut off or damaged anywhere gives the cache after an earlier turn', async () => {
  const seed = SEED
  const random = seededRandom(seed)
  const { directory, cache } = start()
  const path = () => filesIn(directory)[0] as string
  const turns = [{ end: 0, content: {} }]
  for (let at = 0; at < 10; at++) {
    for (let change = 0; change < 3; change++) {
      const key = span(`${Math.floor(random() * 10)}`)
      const entry = cache.engine.peek(key)
      if (random() < 0.3 && entry !== 0) cache.delete(key, entry)
      else if (entry !== 0 && cache.engine.valueSizeOf(entry) === 0) {
        cache.putItem(key, entry, span(`${change}`), span(`${at}`))
      } else cache.put(key, span('x'.repeat(Math.max(0, random() * 30 - 10))), 0, 0)
    }
    await turn()
    turns.push({ end: fs.statSync(path()).size, content: contentOf(cache) })
  }
  const whole = fs.readFileSync(path())
  const other = newDirectory()
  for (let cut = 0; cut < whole.length; cut++) {
    const expected = turns.findLast(({ end }) => end <= cut)?.content
    const damaged = Buffer.from(whole)
    damaged[cut] = (damaged[cut] as number) ^ (1 + Math.floor(random() * 255))
    for (const bytes of [whole.subarray(0, cut), damaged]) {
      // Some file systems sync a file that replaces another.
      const file = join(other, `${cut} ${bytes.length}`)
      fs.writeFileSync(file, bytes)
      const restored = new Caches({ bytesMax: 1_024 ** 2, nowMs: 1_000, seed: [1, 2] }).open(NAME)
      FrameFile.open(file, (frame) => replay(frame, restored)).close()
      expect(contentOf(restored), `seed ${seed}, cut at ${cut}`).toEqual(expected)
      expect(fs.statSync(file).size).toBeLessThanOrEqual(cut)
    }
  }
})

test('a file stays in proportion to its cache, and is complete at every moment', async () => {
  const { directory, cache } = start()
  const sizeOf = () => filesIn(directory).map((path) => fs.statSync(path).size)
  for (let at = 0; at < 4_000; at++) cache.put(span(`old ${at}`), span('x'.repeat(1_000)), 0, 0)
  const list = span('list')
  cache.put(list, span(''), 2, 0)
  const entry = () => cache.engine.peek(list)
  for (let at = 0; at < 2_000; at++)
    cache.putItem(list, entry(), span(`${at}`), span('x'.repeat(1_000)))
  const expectComplete = async () => {
    const expected = contentOf(cache)
    const { cache: restored, files } = successorOf(directory)
    expect(contentOf(restored)).toEqual(expected)
    await files.close()
  }
  // The replacement ends with a sync, which takes as long as the disk likes: the rounds are counted.
  let roundsWithTwoFiles = 0
  for (let round = 0; roundsWithTwoFiles < rounds(3, 6); round++) {
    for (let at = 0; at < 200; at++) {
      cache.put(span(`new ${at}`), span(`${round} `.repeat(2_000)), 0, 0)
    }
    for (let at = 0; at < 20; at++) {
      const item = span(`${(round * 37 + at * 97) % 2_000}`)
      if (!cache.deleteItem(list, entry(), item))
        cache.putItem(list, entry(), item, span(`${round}`))
    }
    await sleep(5)
    if (roundsWithTwoFiles > 0 || sizeOf().length > 1) roundsWithTwoFiles++
    if (round % 20 === 0 || roundsWithTwoFiles > 0) await expectComplete()
  }
  await expect.poll(sizeOf).toHaveLength(1)
  await expectComplete()
  expect(Math.max(...sizeOf())).toBeLessThan(16 * 1_024 ** 2)
})

test('a cache whose file is deleted is empty, and goes on', async () => {
  const { directory, cache } = start()
  cache.put(span('a'), span('1'), 0, 0)
  await turn()
  for (const path of filesIn(directory)) fs.rmSync(path)
  await expect.poll(() => cache.engine.count).toBe(0)
  expect(filesIn(directory)).toEqual([])
  cache.put(span('b'), span('2'), 0, 0)
  await turn()
  expect(contentOf(successorOf(directory).cache)).toEqual({ b: '2 0,0' })
})

test('clearing a cache empties its file, and other settings remove it', async () => {
  const { directory, caches, cache } = start()
  cache.put(span('a'), span('secret'), 0, 0)
  await turn()
  cache.clear()
  await turn()
  expect(fs.readFileSync(filesIn(directory)[0] as string, 'latin1')).not.toContain('secret')
  caches.configure(cache, { eviction: 'lru' })
  await turn()
  expect(filesIn(directory)).toEqual([])
})

test('a cache whose disk fails goes on in memory, and says so', async () => {
  const { directory, cache, faults } = start()
  fs.rmSync(directory, { recursive: true })
  fs.writeFileSync(directory, '')
  cache.put(span('a'), span('1'), 0, 0)
  await turn()
  cache.put(span('b'), span('2'), 0, 0)
  await turn()
  expect(Object.keys(contentOf(cache))).toEqual(expect.arrayContaining(['a', 'b']))
  expect(faults).toEqual([expect.stringMatching(/^shop\/prices: (ENOTDIR|EEXIST)/)])
})

test('a file that cannot be read leaves its cache empty, and the others as they were', async () => {
  const { directory, caches, cache } = start()
  for (const it of [cache, caches.open('shop/other', SETTINGS)]) it.put(span('a'), span('1'), 0, 0)
  await turn()
  const copy = newDirectory()
  fs.cpSync(directory, copy, { recursive: true })
  const [path = ''] = filesIn(copy)
  const frame = new Frame()
  frame.about('no JSON')
  fs.writeFileSync(path, frame.take({ epoch: 0, number: 0, isPartial: false }))
  fs.writeFileSync(`${path}.next`, 'half of a file')
  const next = start(copy)
  const names = [NAME, 'shop/other']
  const counts = names.map((name) => next.caches.open(name, SETTINGS).engine.count)
  expect(counts.sort()).toEqual([0, 1])
  expect(next.faults).toEqual([expect.stringContaining('JSON')])
  expect(filesIn(copy).filter((it) => it.endsWith('.next'))).toEqual([])
})

test('a cache that is not persistent any more leaves no file', async () => {
  const { directory, caches, cache } = start()
  cache.put(span('tea'), span('1'), 0, 0)
  caches.configure(cache, { ...SETTINGS, engine: 'memory' })
  await turn()
  expect(filesIn(directory)).toEqual([])
})

test('entries that are renamed while the file is replaced are in the next one', async () => {
  const { directory, files, cache } = start()
  const keys = Array.from({ length: 4_000 }, (_, at) => `${at}`)
  const value = span('x'.repeat(1_000))
  for (let round = 0; round < 8; round++) for (const key of keys) cache.put(span(key), value, 0, 0)
  await turn()
  const journal = files.open(NAME, () => cache) as CacheJournal
  journal.poll()
  expect(filesIn(directory)).toHaveLength(2)
  for (const key of keys) cache.rename(span(key), cache.engine.peek(span(key)), span(`new ${key}`))
  await expect.poll(() => filesIn(directory).length).toBe(1)
  expect(successorOf(directory).cache.engine.count).toBe(keys.length)
})

test('a file that is synced twice at once still syncs what comes later', async () => {
  const file = FrameFile.create(join(newDirectory(), 'frames'))
  file.append(Buffer.alloc(100))
  await Promise.all([file.sync(), file.sync()])
  file.append(Buffer.alloc(100))
  expect(file.needsSync).toBe(true)
  file.close()
})
