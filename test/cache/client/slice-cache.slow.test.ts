import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream'
import type { CacheOptions, SliceContext } from 'aether/slice'
import { startSlices } from 'aether/slice/test'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { SliceCache } from '../../../src/cache/client/slice-cache.driver.ts'
import { contextOf } from '../../../src/platform/launch/slice-context.driver.ts'
import { Place } from '../../cache/redis/place.ts'
import { sliceCacheConformance } from '../../support/conformance/slice-cache.ts'

const place = new Place({ isOpen: false, isTimeReal: true })
beforeAll(() => place.start())
afterAll(() => place.end())

function open(
  name: string,
  options: CacheOptions = {},
  slice = 'shop',
  digest = 'd1',
  port = place.port,
) {
  const url = `redis://shop:secret@127.0.0.1:${port}`
  const identity = { artifact: `com.acme:${slice}:1.0`, digest }
  return new SliceCache<never>(url, name, options, identity)
}

describe('on a node', () => {
  sliceCacheConformance(open)

  it('refuses other options to another slice, and names both', async () => {
    await open('prices', { maxBytes: '64MB', defaultTtl: '5m', eviction: 'lfu' }).set(
      'a',
      1 as never,
    )
    await expect(open('prices', { maxBytes: '1GB' }, 'stock', 's1').get('a')).rejects.toThrow(
      "com.acme:stock opens the cache 'shop/prices' with eviction lru, maxBytes 1GB, but com.acme:shop uses it with eviction lfu, defaultTtl 5m, maxBytes 64MB",
    )
    const other = { maxBytes: '32MB' }
    expect(await open('prices', other, 'shop', 'd2').get('a')).toBe(1)
    await expect(open('prices', { maxBytes: 'much' }).get('a')).rejects.toThrow(
      "the cache setting 'maxBytes'",
    )
  })

  it('writes and hears of events after its connections were closed', async () => {
    const sockets: Socket[] = []
    const relay = createServer((socket) => {
      sockets.push(socket)
      pipeline(socket, connect(place.port, '127.0.0.1'), socket, () => {})
    })
    await once(relay.listen(0, '127.0.0.1'), 'listening')
    const { port } = relay.address() as AddressInfo
    const cache = open('lost', {}, 'shop', 'd1', port)
    const expired: string[] = []
    const end = cache.on('expire', (key) => expired.push(key))
    const expire = (key: string) => cache.set(key, 1 as never, { ttl: 1 })
    await expect.poll(() => expire('before').then(() => expired)).toContain('before')
    for (const socket of sockets) socket.destroy()
    await expect.poll(() => sockets.every(({ closed }) => closed)).toBe(true)
    // By then the cache has noticed.
    for (let turn = 0; turn < 10; turn++) await new Promise(setImmediate)
    await expire('after')
    await expect.poll(() => expire('after').then(() => expired)).toContain('after')
    end()
    relay.close()
    for (const socket of sockets) socket.destroy()
  })

  it('reports an unavailable service when the connection closes while the cache is opened', async () => {
    const server = createServer((socket) => {
      socket.once('data', () => {
        socket.write('+OK\r\n')
        socket.once('data', () => socket.destroy())
      })
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    const reading = open('closing', {}, 'shop', 'd1', port).get('a')
    await expect(reading).rejects.toMatchObject({ kind: 'no-instance' })
    server.close()
  })

  it('has one connection for a slice that asks for its cache again and again', async () => {
    vi.stubEnv('REDIS_URL', `redis://shop:secret@127.0.0.1:${place.port}`)
    const context = contextOf({ identity: { artifact: 'com.acme:shop:1', digest: 'd1' } } as never)
    for (let count = 0; count < 20; count++) await context.cache('visits').increment('all')
    const admin = place.client()
    await admin.ask('auth', 'shop', 'secret')
    expect((await admin.ask('client', 'list')).match(/db=visits/g)).toHaveLength(1)
    vi.unstubAllEnvs()
  })

  it('says what is missing without a cache', () => {
    const identity = { artifact: 'com.acme:shop:1.0', digest: 'd1' }
    expect(() => new SliceCache(undefined, 'a', {}, identity)).toThrow('requires = ["caching"]')
  })
})

describe('partitioned', () => {
  sliceCacheConformance((name, options) => open(`${name}-parts`, { ...options, partitioned: true }))

  it('is refused to a slice that wants it whole, to Redis clients, and for a database', async () => {
    await open('spread', { partitioned: true }).set('a', 1 as never)
    await expect(open('spread', {}, 'stock', 's1').get('a')).rejects.toThrow('partitioned true')
    await expect(open('3', { partitioned: true }).get('a')).rejects.toThrow(
      'numbered databases (0 to 15) cannot',
    )
    const client = place.client()
    await client.ask('auth', 'shop', 'secret')
    await client.ask('select', 'spread')
    expect(`${await client.ask('get', 'a')}`).toContain('only slices can use it')
  })

  it('is emptied when a new version changes that, and the old version follows', async () => {
    const versions = [{}, { partitioned: true }, {}].map((options, at) =>
      open('changing', options, 'shop', `v${at}`),
    )
    for (const [at, cache] of versions.entries()) {
      expect(await cache.get('a')).toBeUndefined()
      await cache.set('a', at as never)
      for (const older of versions.slice(0, at)) expect(await older.get('a')).toBe(at)
      expect(await cache.stats()).toMatchObject({ entries: 1 })
    }
  })

  it('keeps the order of calls while a handle follows a change, and across handles', async () => {
    const whole = open('moved', {}, 'shop', 'v1')
    await whole.get('a')
    const parts = open('moved', { partitioned: true }, 'shop', 'v2')
    await parts.get('a')
    const handles = [whole, parts, open('moved', { partitioned: true }, 'shop', 'v2')]
    const numbers = Array.from({ length: 30 }, (_, at) => at + 1)
    expect(await Promise.all(numbers.map((at) => handles[at % 3].increment('a')))).toEqual(numbers)
  })

  it('shares its limits among the partitions', async () => {
    const cache = open('bounded', { partitioned: true, maxEntries: 320 })
    await cache.setMany(Array.from({ length: 2_000 }, (_, at) => [`key ${at}`, at as never]))
    expect(await cache.stats()).toMatchObject({ entries: 320, evictions: 1_680 })
  })
})

describe('in a unit test', () => {
  let context: SliceContext
  beforeAll(async () => {
    const start = (given: SliceContext) => {
      context = given
    }
    await startSlices({ shop: { start } })
  })
  sliceCacheConformance((name, options) => context.cache(name, options))
})
