/** Calls to the bundled services, from instances and from the command line. */
import { Redis } from 'ioredis'
import { beforeAll, describe, expect, test } from 'vitest'
import { TeamNode } from '../team-node.ts'

const node = new TeamNode()

const PROBE = `let context
export const slice = {
  start: (given) => { context = given },
  methods: {
    relay: { invoke: ({ service, method, input, timeoutMs }) =>
      context.service(service)[method](input, { timeoutMs }).catch(({ kind, message }) => kind + ': ' + message) },
    cached: { invoke: ({ cache, key, options }) => context.cache(cache, options).get(key) },
    env: { invoke: () => process.env },
  },
}`

/** Returns a function that makes calls from an instance of the blueprint. */
const from = (blueprint) => (service, method, input, timeoutMs) =>
  node.call(`${blueprint}/probe relay`, { service, method, input, timeoutMs })
const [shop, depot] = [from('shop'), from('depot')]

async function processOf(service) {
  const headers = { authorization: `Bearer ${node.server.token}` }
  const { instances } = await (
    await fetch(`${node.server.url}/api/v1/instances`, { headers })
  ).json()
  return instances.find(({ slice }) => slice === service)
}

describe('a call to a service', { shuffle: false }, () => {
  const book = { cache: 'prices', key: 'book' }

  beforeAll(async () => {
    await node.start()
    for (const service of ['caching', 'messaging']) await node.ok('infra install', service)
    await node.deploy('com.acme:probe:1', PROBE)
    const probe = (path) => `[slices."com.acme:probe:1"]\n[routing]\n"${path}" = "probe"`
    await node.apply(
      'shop',
      `requires = ["caching", "messaging", "http-routing"]\n${probe('/shop/*')}`,
    )
    await node.apply('depot', `requires = ["caching", "http-routing"]\n${probe('/depot/*')}`)
  })

  test("works on the caller's own data", async () => {
    await shop('caching', 'put', { ...book, value: { cents: 900 } })
    expect(await node.call('shop/probe cached', book)).toEqual({ cents: 900 })
    expect(await depot('caching', 'get', book)).toBeUndefined()
    await depot('caching', 'clear', { cache: 'prices' })
    expect(await node.call('shop/caching get', book)).toEqual({ cents: 900 })
    expect(await shop('http-routing', 'routes')).toEqual([
      { path: '/shop/*', slice: 'probe', instances: 1 },
    ])
    await Promise.all([node.get('/shop/'), node.get('/depot/')])
    expect(await shop('http-routing', 'traffic')).toMatchObject([
      { blueprint: 'shop', requests: 1 },
    ])
  })

  test('needs a blueprint that is its own and requires the service', async () => {
    expect(await depot('shop/caching', 'get', book)).toMatch(
      /^forbidden.*'caching'.*'shop\/caching'/,
    )
    expect(await depot('messaging', 'send', {})).toMatch(/^forbidden.*"messaging".*"requires"/)
    expect(await node.call('caching get', book)).toMatch(/<blueprint>\/caching.* depot, shop/)
    expect(await node.call('shp/caching get', book)).toContain("'shp'")
    const { port } = await processOf('caching')
    const request = {
      method: 'POST',
      headers: { 'Aether-Call': 'get' },
      body: JSON.stringify(book),
    }
    expect((await fetch(`http://127.0.0.1:${port}/get`, request)).status).toBe(404)
  })

  test.each([
    ['caching', 'list', {}, /^unknown.* has get, put, putWithTtl, remove, clear$/],
    ['messaging', 'purge', {}, /^unknown.* has send, publish, append, request/],
    ['http-routing', 'register', {}, /^unknown.* has routes, traffic$/],
    ['http-routing', 'routes', { slice: 'web' }, /^refused-input.* takes no input/],
    ['caching', 'put', book, /^refused-input.* value: is missing/],
    [
      'caching',
      'put',
      { ...book, value: 1, ttl: 5 },
      /^refused-input.* only these fields: cache, key, value/,
    ],
    ['caching', 'putWithTtl', { ...book, value: 1, ttl: 'soon' }, /^refused-input.* ttl: must be/],
    ['caching', 'get', { ...book, cache: 'depot/prices' }, /^refused-input.* cache: must be/],
    ['messaging', 'send', { queue: 'a/b', value: 1 }, /^refused-input.* queue: must be/],
    ['messaging', 'receive', { topic: 'news' }, /^refused-input.* topic and subscription/],
    ['messaging', 'receive', { queue: 'jobs', max: 0 }, /^refused-input.* max: must be/],
  ])('is rejected for %s.%s(%j)', async (service, method, input, error) => {
    expect(await shop(service, method, input)).toMatch(error)
  })

  test('keeps the options with which a slice has opened the cache', async () => {
    const entry = { cache: 'pages', key: 'home' }
    const options = { partitioned: true, engine: 'persistent' }
    await node.call('shop/probe cached', { ...entry, options })
    await shop('caching', 'put', { ...entry, value: 'é' })
    expect(await node.call('shop/probe cached', { ...entry, options })).toBe('é')
    expect((await node.json('cache stats shop/pages')).settings).toMatchObject(options)
    await shop('caching', 'clear', { cache: 'pages' })
    expect(await shop('caching', 'remove', entry)).toBe(false)
  })

  test('shares entries and expiry times with Redis clients', async ({ onTestFinished }) => {
    const redis = new Redis((await node.call('shop/probe env')).REDIS_URL)
    onTestFinished(() => redis.disconnect())
    for (const ttl of ['90m', 'PT1H30M', 5_400_000]) {
      await shop('caching', 'putWithTtl', { cache: '0', key: `${ttl}`, value: null, ttl })
      expect(await redis.ttl(`${ttl}`)).toBeCloseTo(5_400, -2)
    }
    await redis.set('text', 'no JSON')
    expect(await shop('caching', 'get', { cache: '0', key: 'text' })).toMatch(/^failed.* JSON/)
  })

  test.each([
    ['send', { queue: 'jobs' }, {}],
    ['publish', { topic: 'news' }, { subscription: 'mail' }],
    ['append', { stream: 'events' }, { group: 'audit' }],
  ])('delivers a message of %s until it is acknowledged', async (method, destination, name) => {
    const consumer = { ...destination, ...name }
    const receive = (waitMs) => shop('messaging', 'receive', { ...consumer, waitMs, backoffMs: 0 })
    expect(await receive(0)).toEqual([])
    const sent = await shop('messaging', method, { ...destination, value: { id: 1 }, key: null })
    expect(sent).toEqual({ partition: 0, offset: 0 })
    for (const verb of ['nack', 'ack']) {
      const [{ value, receipt }] = await receive(30_000)
      expect(value).toEqual({ id: 1 })
      expect(await shop('messaging', verb, { ...consumer, receipts: [receipt] })).toBeUndefined()
    }
    expect(await receive(0)).toEqual([])
  })

  test('is not needed for Kafka, whose login is in the variables that Quarkus reads', async () => {
    const env = await node.call('shop/probe env')
    expect(env).toMatchObject({
      KAFKA_SECURITY_PROTOCOL: 'SASL_PLAINTEXT',
      KAFKA_SASL_MECHANISM: 'PLAIN',
      KAFKA_SASL_JAAS_CONFIG: expect.stringContaining(`"shop" password="${env.MESSAGING_TOKEN}";`),
    })
  })

  test('replays a stream with messages that are not JSON', async () => {
    await node.ok('messaging send shop/events plain')
    const messages = await shop('messaging', 'read', { stream: 'events', from: 0 })
    expect(messages).toMatchObject([{ value: { id: 1 } }, { raw: 'plain' }])
  })

  test('waits for a reply until its deadline', async () => {
    const queue = 'quotes'
    const requested = shop('messaging', 'request', { queue, value: 'book' })
    const [{ replyTo }] = await shop('messaging', 'receive', { queue, waitMs: 9_000 })
    await shop('messaging', 'reply', { queue, replyTo, value: 900 })
    expect(await requested).toBe(900)
    expect(await shop('messaging', 'request', { queue, value: 'pen' }, 100)).toMatch(/^timeout/)
  })

  test('times out while the service hangs, and is retried when it has crashed', async () => {
    const { pid } = await processOf('caching')
    process.kill(pid, 'SIGSTOP')
    const put = shop('caching', 'put', { ...book, value: 2 })
    const late = await shop('caching', 'get', book, 300)
    process.kill(pid, 'SIGKILL')
    expect(late).toMatch(/^timeout/)
    expect(await put).toBeUndefined()
    expect(await shop('caching', 'get', book)).toBe(2)
  })
})
