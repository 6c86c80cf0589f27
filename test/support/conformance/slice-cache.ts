import type { Cache, CacheOptions } from 'aether/slice'
import { expect, it } from 'vitest'

/** What `context.cache` does, on a node and in unit tests. Each name is a new cache; the same one again is the same cache, elsewhere. */
export function sliceCacheConformance(
  open: (name: string, options?: CacheOptions) => Cache<never>,
) {
  const openOf = <Value>(name: string, options?: CacheOptions) =>
    open(name, options) as Cache<unknown> as Cache<Value>

  it('keeps values as JSON', async () => {
    const cache = openOf<object>('values')
    await cache.set('a', { price: 1, at: new Date(0) })
    await openOf('values').put('b', ['ü', null])
    expect(await cache.getMany(['a', 'b', 'c'])).toEqual([
      { price: 1, at: '1970-01-01T00:00:00.000Z' },
      ['ü', null],
      undefined,
    ])
    expect(await cache.has('a')).toBe(true)
    expect(await cache.delete('a')).toBe(true)
    expect(await cache.remove('a')).toBe(false)
    expect(await cache.get('a')).toBeUndefined()
    await cache.setMany(Object.entries({ c: { x: 1 }, d: { x: 2 } }))
    expect(await cache.deleteMany(['b', 'c', 'e'])).toBe(2)
    await expect(cache.set('a', undefined as never)).rejects.toThrow('not undefined; use delete')
    await cache.clear()
    expect(await cache.stats()).toMatchObject({ entries: 0 })
  })

  it('forgets what has expired, and tells who listens', async () => {
    const cache = openOf<number>('short')
    const expired = Promise.withResolvers<string>()
    const end = cache.on('expire', expired.resolve)
    await cache.putWithTtl('kept', 1, '1h')
    await new Promise((resolve) => setTimeout(resolve, 100))
    await cache.set('a', 1, { ttl: 30 })
    expect(await cache.get('kept')).toBe(1)
    await expect.poll(() => cache.get('a')).toBeUndefined()
    expect(await expired.promise).toBe('a')
    end()
    await expect(cache.set('a', 1, { ttl: 'soon' })).rejects.toMatchObject({
      kind: 'refused-input',
    })
  })

  it('gives entries the time to live of the cache', async () => {
    const cache = openOf<number>('limited', { defaultTtl: 30 })
    await cache.set('kept', 1, { ttl: '1h' })
    await cache.set('set', 1)
    await cache.increment('counted')
    const read = () => cache.getMany(['kept', 'set', 'counted'])
    await expect.poll(read).toEqual([1, undefined, undefined])
  })

  it('gives each of many readers at a time the value of its own key', async () => {
    const cache = openOf<string>('pages')
    const keys = Array.from({ length: 200 }, (_, at) => `${100 + at}`)
    await cache.setMany(keys.map((key) => [key, key.repeat(7_000)]))
    const read = await Promise.all(keys.map((key) => cache.get(key)))
    expect(keys.filter((key, at) => read[at] !== key.repeat(7_000))).toEqual([])
  })

  it('takes more keys at once than a function takes arguments', async () => {
    const cache = openOf<number>('bulk')
    const keys = Array.from({ length: 150_000 }, (_, at) => `${at}`)
    await cache.set('149999', 1)
    expect((await cache.getMany(keys)).indexOf(1)).toBe(149_999)
    expect(await cache.deleteMany(keys)).toBe(1)
  })

  it('loads once for all who ask at the same time', async () => {
    let loads = 0
    const load = async () => {
      await new Promise((resolve) => setTimeout(resolve, 50))
      return ++loads
    }
    const caches = Array.from({ length: 5 }, () => openOf<number>('loaded'))
    const asked = caches.flatMap((cache) => [cache.getOrSet('a', load), cache.getOrSet('a', load)])
    expect(new Set(await Promise.all(asked))).toEqual(new Set([1]))
    await expect(caches[0]?.getOrSet('b', () => Promise.reject(new Error('no')))).rejects.toThrow(
      'no',
    )
    expect(await caches[1]?.getOrSet('b', () => 7)).toBe(7)
  })

  it('counts, and replaces only what it was', async () => {
    const cache = openOf<number>('counts')
    expect(await cache.increment('a')).toBe(1)
    expect(await cache.increment('a', 0.5)).toBe(1.5)
    expect(await cache.get('a')).toBe(1.5)
    expect(await cache.increment('a', 2)).toBe(3.5)
    expect(await cache.increment('a', -2)).toBe(1.5)
    expect(await cache.increment('large', 2 ** 53 - 1)).toBe(2 ** 53 - 1)
    expect(await cache.replace('a', 2, 3)).toBe(false)
    expect(await cache.replace('a', 1.5, 3)).toBe(true)
    expect(await cache.replace('b', undefined, 1, { ttl: '1m' })).toBe(true)
    expect(await cache.replace('b', undefined, 2)).toBe(false)
  })
}
