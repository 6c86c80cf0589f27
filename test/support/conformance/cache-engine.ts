import { expect, test } from 'vitest'
import type { Bounds, Engine } from '../../../src/cache/engine.ts'
import { SEED } from '../fixture/seed.ts'
import { seededRandom } from '../twin/random.ts'

export type CacheHarness = {
  readonly engine: Engine
  readonly advance: (nowMs: number) => unknown
}

export function span(text: string) {
  const bytes = Buffer.from(text)
  return { bytes, start: 0, end: bytes.length }
}

/** What every engine of the caches does. `open` gives an empty one, with this much memory, at the time 1,000. */
export function cacheEngineConformance(
  open: (bounds: Bounds, bytesMax?: number) => CacheHarness,
): void {
  function valueIn(engine: Engine, key: string): string | undefined {
    const entry = engine.find(span(key))
    if (entry === 0) return undefined
    const value = Buffer.alloc(engine.valueSizeOf(entry))
    engine.copyValue(entry, value, 0)
    return value.toString()
  }

  function keysOf(engine: Engine): string[] {
    const keys: string[] = []
    let cursor = 0
    do {
      cursor = engine.scan(cursor, (entry) =>
        keys.push(Buffer.from(engine.keyOf(entry)).toString()),
      )
    } while (cursor !== 0)
    return keys.sort()
  }

  test('gives back what was put last, and nothing for other keys', () => {
    const { engine } = open({ eviction: 'lru' })
    expect(engine.put(span('a'), span('1'), 3, 0)).toBe(true)
    expect(engine.put(span('a'), span('x'.repeat(100_000)), 4, 0)).toBe(true)
    expect(engine.put(span(''), span(''), 0, 0)).toBe(true)
    expect(valueIn(engine, 'a')).toBe('x'.repeat(100_000))
    expect(engine.kindOf(engine.peek(span('a')))).toBe(4)
    expect(valueIn(engine, '')).toBe('')
    expect(valueIn(engine, 'b')).toBeUndefined()
    expect(engine.count).toBe(2)
    expect(engine.counts).toMatchObject({ hits: 2, misses: 1 })
  })

  test('an entry expires at its time, also when it was put anew meanwhile', () => {
    const { engine, advance } = open({ eviction: 'lru' })
    engine.put(span('a'), span('1'), 0, 2_000)
    engine.put(span('b'), span('1'), 0, 2_000)
    engine.put(span('b'), span('2'), 0, 0)
    engine.put(span('c'), span('1'), 0, 1_500)
    engine.expire(engine.peek(span('c')), 1_000_000_000_000)
    advance(1_999)
    expect(valueIn(engine, 'a')).toBe('1')
    advance(2_000)
    expect(keysOf(engine)).toEqual(['b', 'c'])
    expect(engine.count).toBe(2)
    expect(engine.expiryOf(engine.peek(span('c')))).toBe(1_000_000_000_000)
    expect(engine.counts.expirations).toBe(1)
  })

  test('clear removes everything at once, and its memory is used again', () => {
    const { engine, advance } = open({ eviction: 'lfu' }, 4 * 1_024 ** 2)
    for (let round = 1; round < 20; round++) {
      for (let at = 0; at < 1_000; at++) engine.put(span(`${at}`), span('x'.repeat(2_000)), 0, 0)
      expect(engine.count).toBe(1_000)
      engine.clear()
      expect(engine.count).toBe(0)
      expect(keysOf(engine)).toEqual([])
      advance(1_000 + round)
    }
    expect(engine.counts.evictions).toBe(0)
  })

  test('refuses what would take an eighth of the memory, and changes nothing', () => {
    const { engine } = open({ eviction: 'lru' }, 1_024 ** 2)
    engine.put(span('a'), span('1'), 0, 0)
    expect(engine.put(span('a'), span('x'.repeat(200_000)), 0, 0)).toBe(false)
    expect(engine.put(span('a'.repeat(40_000)), span('1'), 0, 0)).toBe(false)
    expect(valueIn(engine, 'a')).toBe('1')
  })

  test('keeps to its bounds', () => {
    const few = open({ eviction: 'lru', entriesMax: 10 }).engine
    const small = open({ eviction: 'lfu', bytesMax: 100_000 }).engine
    for (let at = 0; at < 1_000; at++) {
      few.put(span(`${at}`), span('1'), 0, 0)
      small.put(span(`${at}`), span('x'.repeat(1_000)), 0, 0)
    }
    expect(keysOf(few)).toEqual(Array.from({ length: 10 }, (_, at) => `${990 + at}`))
    expect(small.sizeBytes).toBeLessThanOrEqual(100_000)
    expect(small.count).toBeGreaterThan(85)
  })

  test('gives nothing up when it is not to, and says that it is full', () => {
    const small = open({ eviction: 'none', entriesMax: 10 }).engine
    for (let at = 0; at < 20 && !small.isFull; at++) small.put(span(`${at}`), span('1'), 0, 0)
    expect(small.count).toBe(10)
    small.delete(small.peek(span('5')))
    expect(small.isFull).toBe(false)
    const { engine } = open({ eviction: 'none' }, 1_024 ** 2)
    let count = 0
    while (!engine.isFull) engine.put(span(`${count++}`), span('x'.repeat(1_000)), 0, 0)
    expect(count).toBeGreaterThan(400)
    // What is under way can be finished; then nothing fits any more.
    while (engine.put(span(`${count}`), span('x'.repeat(1_000)), 0, 0)) count++
    expect(count).toBeGreaterThan(800)
    expect(engine.count).toBe(count)
    engine.delete(engine.peek(span('0')))
    expect(engine.rename(engine.peek(span('1')), span('new'))).toBe(true)
    expect(valueIn(engine, 'new')).toBe('x'.repeat(1_000))
    expect(engine.counts.evictions).toBe(0)
  })

  test('scans each entry once, while others come and go', () => {
    const { engine } = open({ eviction: 'lru' })
    for (let at = 0; at < 500; at++) engine.put(span(`stays ${at}`), span('1'), 0, 0)
    const seen: string[] = []
    let cursor = 0
    let count = 0
    do {
      cursor = engine.scan(cursor, (entry) =>
        seen.push(Buffer.from(engine.keyOf(entry)).toString()),
      )
      engine.put(span(`new ${count++}`), span('1'), 0, 0)
      const gone = engine.peek(span(`new ${count - 3}`))
      if (gone !== 0) engine.delete(gone)
    } while (cursor !== 0)
    const stayed = seen.filter((key) => key.startsWith('stays'))
    expect(stayed).toHaveLength(500)
    expect(new Set(stayed).size).toBe(500)
  })

  function itemsOf(engine: Engine, entry: number): [string, string][] {
    return Array.from({ length: engine.itemCountOf(entry) }, (_, place) => {
      const item = engine.itemAt(entry, place)
      const key = Buffer.from(engine.itemKeyOf(item))
      expect(engine.placeOf(entry, { bytes: key, start: 0, end: key.length })).toBe(place)
      return [key.toString(), Buffer.from(engine.itemValueOf(item)).toString()]
    })
  }

  function collectionIn(engine: Engine, key: string): number {
    expect(engine.put(span(key), span(''), 7, 0)).toBe(true)
    return engine.peek(span(key))
  }

  test('keeps the items of an entry in the order of their bytes', () => {
    const { engine } = open({ eviction: 'lru' })
    const entry = collectionIn(engine, 'a')
    expect(engine.itemCountOf(entry)).toBe(0)
    expect(engine.itemAt(entry, 0)).toBe(0)
    for (const key of ['b', 'ab', '', 'a', 'c', 'b']) {
      expect(engine.putItem(entry, span(key), span(`${key} ${engine.itemCountOf(entry)}`))).toBe(
        true,
      )
    }
    const expected = [
      ['', ' 2'],
      ['a', 'a 3'],
      ['ab', 'ab 1'],
      ['b', 'b 5'],
      ['c', 'c 4'],
    ]
    expect(itemsOf(engine, entry)).toEqual(expected)
    expect(engine.placeOf(entry, span('aa'))).toBe(2)
    expect(engine.findItem(entry, span('aa'))).toBe(0)
    expect(engine.deleteItem(entry, span('aa'))).toBe(false)
    expect(engine.deleteItem(entry, span('ab'))).toBe(true)
    expect(engine.itemCountOf(entry)).toBe(4)
    expect(engine.kindOf(entry)).toBe(7)
    expect(engine.valueSizeOf(entry)).toBe(0)
  })

  test('an entry keeps its value, items, kind and expiry under another key', () => {
    const { engine } = open({ eviction: 'lfu', entriesMax: 3 })
    engine.put(span('a'), span('1'), 2, 5_000)
    engine.put(span('b'), span('2'), 2, 0)
    expect(engine.rename(engine.peek(span('a')), span('x'.repeat(40_000)))).toBe(false)
    expect(engine.rename(engine.peek(span('a')), span('b'))).toBe(true)
    expect(keysOf(engine)).toEqual(['b'])
    expect(valueIn(engine, 'b')).toBe('1')
    expect(engine.expiryOf(engine.peek(span('b')))).toBe(5_000)
    const entry = collectionIn(engine, 'c')
    for (let at = 0; at < 1_000; at++) engine.putItem(entry, span(`${at}`), span('1'))
    const size = engine.sizeBytes
    expect(engine.rename(entry, span('d'))).toBe(true)
    expect(engine.sizeBytes).toBe(size)
    expect(engine.peek(span('c'))).toBe(0)
    expect(engine.itemCountOf(engine.peek(span('d')))).toBe(1_000)
    expect(engine.rename(engine.peek(span('d')), span('d'))).toBe(true)
    expect(engine.itemCountOf(engine.peek(span('d')))).toBe(1_000)
    engine.delete(engine.peek(span('d')))
    expect(engine.count).toBe(1)
  })

  test('items go with their entry, and their memory is used again', () => {
    const { engine, advance } = open({ eviction: 'lru' }, 4 * 1_024 ** 2)
    const empty = engine.sizeBytes
    for (let round = 0; round < 30; round++) {
      const entry = collectionIn(engine, 'a')
      for (let at = 0; at < 5_000; at++) engine.putItem(entry, span(`${at}`), span('x'.repeat(100)))
      expect(engine.itemCountOf(entry)).toBe(5_000)
      expect(engine.sizeBytes).toBeGreaterThan(500_000)
      // A value in its place takes the items away as well.
      if (round % 3 === 0) engine.put(span('a'), span('1'), 0, 0)
      if (round % 3 < 2) engine.delete(engine.peek(span('a')))
      else engine.clear()
      expect(engine.sizeBytes).toBe(empty)
    }
    expect(engine.counts.evictions).toBe(0)
    while (advance(1_000));
    const large = collectionIn(engine, 'a')
    for (let at = 0; at < 15_000; at++) engine.putItem(large, span(`${at}`), span('x'.repeat(80)))
    expect(engine.itemCountOf(large)).toBe(15_000)
  })

  test('evicts other entries for items, and has no room for more than half of the memory', () => {
    const { engine } = open({ eviction: 'lfu' }, 1_024 ** 2)
    for (let at = 0; at < 2_000; at++) engine.put(span(`${at}`), span('x'.repeat(1_000)), 0, 0)
    const entry = collectionIn(engine, 'a')
    let count = 0
    while (engine.hasRoomFor(span('a'), 1, 1_010)) {
      expect(engine.putItem(entry, span(`${count++}`), span('x'.repeat(1_000)))).toBe(true)
    }
    expect(engine.itemCountOf(entry)).toBe(count)
    expect(count).toBeGreaterThan(400)
    expect(engine.hasRoomFor(span('b'), 1, 600_000)).toBe(false)
    expect(engine.count).toBeGreaterThan(300)
  })

  test('an entry whose items outgrow everything else stays, and gets no more', () => {
    const { engine } = open({ eviction: 'lru' }, 1_024 ** 2)
    const entry = collectionIn(engine, 'a')
    let count = 0
    while (engine.putItem(entry, span(`${count}`), span('x'.repeat(1_000)))) count++
    expect(count).toBeGreaterThan(800)
    expect(itemsOf(engine, entry)).toHaveLength(count)
    expect(engine.deleteItem(entry, span('0'))).toBe(true)
    expect(engine.putItem(entry, span('new'), span('1'))).toBe(true)
  })

  test.each(['lru', 'lfu'] as const)('%s evicts others for the oldest entry too', (eviction) => {
    const { engine } = open({ eviction }, 1_024 ** 2)
    const entry = collectionIn(engine, 'oldest')
    for (let at = 0; at < 800; at++) engine.put(span(`${at}`), span('x'.repeat(1_000)), 0, 0)
    for (let at = 0; at < 400; at++) {
      expect(engine.hasRoomFor(span('oldest'), 1, 1_010)).toBe(true)
      expect(engine.putItem(entry, span(`${at}`), span('x'.repeat(1_000)))).toBe(true)
    }
    expect(engine.rename(entry, span('k'.repeat(30_000)))).toBe(true)
    expect(engine.counts.evictions).toBeGreaterThan(200)
  })

  test('keeps its entries under other bounds, as far as they fit', () => {
    const { engine } = open({ eviction: 'lru' })
    for (let at = 0; at < 100; at++) engine.put(span(`${at}`), span('1'), 0, 0)
    for (const eviction of ['none', 'lfu', 'lru'] as const) {
      engine.configure({ eviction })
      expect(keysOf(engine)).toHaveLength(100)
    }
    valueIn(engine, '7')
    engine.configure({ eviction: 'lru', entriesMax: 1 })
    expect(keysOf(engine)).toEqual(['7'])
  })

  test('knows how many entries expire, and when on average', () => {
    const { engine, advance } = open({ eviction: 'lru' })
    for (const [key, expiryMs] of Object.entries({ a: 2_000, b: 9_000, c: 0, d: 5_000 })) {
      engine.put(span(key), span('1'), 0, expiryMs)
    }
    engine.put(span('b'), span('x'.repeat(500)), 0, 8_000)
    engine.rename(engine.peek(span('d')), span('e'))
    expect(engine.expiries).toEqual({ count: 3, averageMs: 5_000 })
    advance(2_000)
    engine.expire(engine.peek(span('e')), 0)
    expect(engine.expiries).toEqual({ count: 1, averageMs: 8_000 })
  })

  test('items are those that were put last', () => {
    const seed = SEED
    const random = seededRandom(seed)
    const below = (most: number) => Math.floor(random() * most)
    const { engine, advance } = open({ eviction: 'lru' }, 1_024 ** 2)
    const models = new Map<string, Map<string, string>>()
    for (let step = 0; step < 40_000; step++) {
      const name = `entry ${below(20)}`
      const key = `${below(10) ** below(4)} ${'k'.repeat(below(30) === 0 ? below(2_000) : 0)}`
      let entry = engine.peek(span(name))
      if (entry === 0) {
        models.set(name, new Map())
        entry = collectionIn(engine, name)
      }
      const model = models.get(name) ?? new Map()
      const action = below(100)
      if (action < 60) {
        const value = 'v'.repeat(below(20) === 0 ? below(10_000) : below(100)) + step
        if (!engine.hasRoomFor(span(name), 1, key.length + value.length)) continue
        expect(engine.putItem(entry, span(key), span(value)), `seed ${seed}`).toBe(true)
        model.set(key, value)
      } else if (action < 90) {
        expect(engine.deleteItem(entry, span(key)), `seed ${seed}`).toBe(model.delete(key))
      } else if (action === 90) {
        engine.delete(entry)
      } else if (action === 91) {
        advance(1_000)
      } else if (action < 94) {
        engine.put(span(`other ${below(100)}`), span('x'.repeat(below(20_000))), 0, 0)
      } else {
        const known = [...model].toSorted(([a], [b]) => (a < b ? -1 : 1))
        expect(itemsOf(engine, entry), `seed ${seed}`).toEqual(known)
        const backwards = known.map((_, place) => {
          const item = engine.itemAt(entry, known.length - 1 - place)
          return Buffer.from(engine.itemKeyOf(item)).toString()
        })
        expect(backwards, `seed ${seed}`).toEqual(known.map(([key]) => key).toReversed())
      }
    }
    expect(engine.counts.evictions).toBeGreaterThan(20)
  })

  test.each(['lru', 'lfu'] as const)('%s never gives a value that was not put last', (eviction) => {
    const seed = SEED
    const random = seededRandom(seed)
    const below = (most: number) => Math.floor(random() * most)
    // Too small for all of it: entries are evicted, and large ones lie in pieces.
    const { engine, advance } = open({ eviction }, 1_024 ** 2)
    const model = new Map<string, { value: string; kind: number; expiryMs: number }>()
    let nowMs = 1_000
    for (let step = 0; step < 40_000; step++) {
      const key = `key ${below(2_000)}`
      const action = below(100)
      const entry = engine.peek(span(key))
      const known = model.get(key)
      if (action < 50) {
        const size = below(20) === 0 ? below(60_000) : below(1_000)
        const value = String.fromCharCode(97 + below(26)).repeat(size)
        const expiryMs = below(3) === 0 ? nowMs + 1 + below(3_000) : 0
        expect(engine.put(span(key), span(value), below(4), expiryMs)).toBe(true)
        model.set(key, { value, kind: engine.kindOf(engine.peek(span(key))), expiryMs })
        expect(valueIn(engine, key), `seed ${seed}`).toBe(value)
      } else if (action < 60 && entry !== 0) {
        engine.delete(entry)
        model.delete(key)
      } else if (action < 70 && entry !== 0 && known !== undefined) {
        known.expiryMs = below(2) === 0 ? 0 : nowMs + 1 + below(100_000)
        engine.expire(entry, known.expiryMs)
      } else if (action < 80) {
        nowMs += below(30)
        advance(nowMs)
      } else if (entry !== 0) {
        const hasExpired = known?.expiryMs !== 0 && (known?.expiryMs ?? 0) <= nowMs
        expect(hasExpired, `seed ${seed}`).toBe(false)
        expect(valueIn(engine, key), `seed ${seed}`).toBe(known?.value)
        expect(engine.expiryOf(entry), `seed ${seed}`).toBe(known?.expiryMs)
      }
      expect(engine.sizeBytes).toBeLessThanOrEqual(1_024 ** 2)
    }
    const keys = keysOf(engine)
    expect(keys.length, `seed ${seed}`).toBe(engine.count)
    expect(
      keys.every((key) => model.has(key)),
      `seed ${seed}`,
    ).toBe(true)
    expect(engine.counts.evictions).toBeGreaterThan(100)
    expect(engine.counts.expirations).toBeGreaterThan(10)
  })
}
