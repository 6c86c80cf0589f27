/** Settings change without loss, and outlive the processes. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { Circle } from './circle.ts'

let circle: Circle

beforeEach(async () => {
  circle = await new Circle().start('a', 'b', 'c')
  await circle.settled()
})
afterEach(() => circle.end())

function open(settings: object, version = '1'): Promise<string> {
  const given = JSON.stringify(settings)
  return circle.client('a').ask('aether.open', '0', given, 'com.acme:shop', version)
}

async function restart(...nodes: string[]): Promise<void> {
  await Promise.all(nodes.map((node) => circle.kill(node)))
  await circle.start(...nodes)
  await circle.settled()
}

function declare(caches: object): void {
  for (const member of circle.members.values()) member.caches.registry.declare({ default: caches })
}

const cachesOf = (replicas: number) =>
  circle
    .holdersOf('default/0', replicas)
    .map((it) => circle.members.get(it).caches.find('default/0'))

test('other settings keep the entries, also those that become persistent', async () => {
  const client = circle.client('a')
  await client.ask('hset', 'session', 'cart', 'tea')
  const changes = [
    { replicas: 3, writeQuorum: 3 },
    { eviction: 'lfu', maxBytes: '1MB', defaultTtl: '1h' },
    { eviction: 'none', engine: 'persistent', replicas: 3, writeQuorum: 3 },
  ]
  for (const [at, settings] of changes.entries()) {
    expect(await open(settings, `${at}`)).toBe('+OK')
    expect(await client.ask('hincrby', 'session', 'visits', '1')).toBe(`:${at + 1}`)
  }
  await expect.poll(() => circle.journalCount()).toBe(3)
  await restart('a', 'b', 'c')
  const session = await circle.client('b').ask('hgetall', 'session')
  expect(session).toBe('*4 $4 cart $3 tea $6 visits $1 3')
})

test('a write quorum above the number of nodes is refused, and changes nothing', async () => {
  expect(await open({ replicas: 5, writeQuorum: 4 })).toContain('only 3 nodes')
  expect(await circle.client('a').ask('set', 'key', '1')).toBe('+OK')
  expect(await open({ replicas: 5, writeQuorum: 3 })).toBe('+OK')
})

test.each([2, 3])('settings outlive %i processes, which are all with the cache', async (count) => {
  expect(await open({ eviction: 'none', defaultTtl: '1h' })).toBe('+OK')
  const knows = ({ caches }) => caches.registry.has('default/0')
  await expect.poll(() => [...circle.members.values()].every(knows)).toBe(true)
  await restart(...circle.holdersOf('default/0', count))
  const client = circle.client('a')
  await expect.poll(() => client.ask('set', 'key', '1')).toBe('+OK')
  expect(await client.ask('ttl', 'key')).toMatch(/^:3\d{3}$/)
  expect(await client.ask('info', 'memory')).toContain('noeviction')
})

test('the blueprint wins over what a cache was opened with, and can be changed back', async () => {
  await open({ defaultTtl: '1h', replicas: 1 })
  await circle.client('a').ask('set', 'key', '1')
  declare({ '*': { replicas: 2, eviction: 'lfu' }, 0: { replicas: 3 } })
  const settings = { defaultTtlMs: 3_600_000, replicas: 3, eviction: 'lfu' }
  const copies = () => cachesOf(3).map((cache) => [cache?.settings, cache?.engine.count])
  await expect.poll(copies).toEqual(Array(3).fill([settings, 1]))
  expect(await open({ replicas: 2 }, '2')).toMatch(
    /^-ERR .* \[caches\] section of its blueprint sets/,
  )
  declare({})
  await expect.poll(() => cachesOf(1)[0].settings).toMatchObject({ replicas: 1, eviction: 'lru' })
  expect(await circle.client('b').ask('get', 'key')).toBe('$1 1')
})
