import { expect, onTestFinished, test } from 'vitest'
import { SliceCache } from '../../../src/cache/client/slice-cache.driver.ts'
import { Administration } from '../../../src/cache/control/administration.driver.ts'
import { Circle } from './circle.ts'

const MB = 1_024 ** 2

function circleOf(): Circle {
  const circle = new Circle()
  onTestFinished(() => circle.end())
  return circle
}

function open(circle: Circle, node: string, options: object) {
  const url = `redis://shop:secret@127.0.0.1:${circle.members.get(node).port}`
  return new SliceCache(url, 'pages', options, { artifact: 'com.acme:shop:1', digest: 'd1' })
}

function entries(count: number, value: (at: number) => unknown) {
  return new Map(Array.from({ length: count }, (_, at) => [`page ${at}`, value(at)]))
}

test('a partitioned cache holds more than a node has memory', async () => {
  const circle = circleOf()
  circle.bytesMax = 16 * MB
  await (await circle.start('a', 'b', 'c', 'd')).settled()
  const options = { partitioned: true, replicas: 1 }
  const pages = entries(3_000, (at) => `${at}`.padEnd(8_000, '.'))
  await open(circle, 'a', options).setMany(pages)
  const cache = open(circle, 'b', options)
  expect(await cache.getMany([...pages.keys()])).toEqual([...pages.values()])
  expect((await cache.stats()).sizeBytes).toBeGreaterThan(1.4 * circle.bytesMax)

  const { caches, group } = circle.members.get('c')
  const administration = new Administration(caches, () => group)
  expect((await administration.list()).caches).toMatchObject([
    { name: 'default/pages', entries: 3_000, evictions: 0, settings: options },
  ])
  await administration.clear('pages')
  expect(await cache.stats()).toMatchObject({ entries: 0 })
})

test('its entries outlive a node, move to a new one, and come back from their files', async () => {
  const circle = circleOf()
  await (await circle.start('a', 'b', 'c')).settled()
  const options = { partitioned: true, writeQuorum: 2, engine: 'persistent' }
  const pages = entries(300, (at) => at)
  await open(circle, 'a', options).setMany(pages)
  const expectAll = async (node: string) => {
    await circle.settled()
    expect(await open(circle, node, options).getMany([...pages.keys()])).toEqual([
      ...pages.values(),
    ])
  }
  await circle.kill('a')
  await expectAll('b')
  await circle.start('d')
  await expect
    .poll(() => circle.members.get('d').group.led().length, { timeout: 30_000 })
    .toBeGreaterThan(0)
  await expectAll('d')
  await Promise.all(['b', 'c', 'd'].map((node) => circle.kill(node)))
  await circle.start('b', 'c', 'd')
  await expectAll('c')
})

test('a listener hears of all partitions, also when the blueprint introduces them', async () => {
  const circle = circleOf()
  await (await circle.start('a', 'b', 'c')).settled()
  const expired = new Set<string>()
  onTestFinished(open(circle, 'a', {}).on('expire', (key) => expired.add(key)))
  const cache = open(circle, 'b', {})
  await cache.set('before', 1)
  for (const { caches } of circle.members.values()) {
    caches.registry.declare({ default: { pages: { partitioned: true } } })
  }
  await expect.poll(() => cache.get('before'), { timeout: 10_000 }).toBeUndefined()
  const pages = entries(200, (at) => at)
  const expire = () => cache.setMany(pages, { ttl: 1 }).then(() => cache.getMany([...pages.keys()]))
  await expect.poll(() => expire().then(() => expired.size), { timeout: 30_000 }).toBe(200)
})
