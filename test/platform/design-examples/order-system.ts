/** All slices of the order system. OrderSystem.java does the same in Java. */
import { setTimeout as sleep } from 'node:timers/promises'
import {
  type ArtifactRepo,
  type Caching,
  defineMethod,
  defineSlice,
  type HttpRouting,
  type Messaging,
  route,
  type SliceContext,
} from 'aether/slice'
import { queue, stream, topic } from 'aether/slice/messaging'
import * as z from 'zod/mini'

let context: SliceContext

const Body = z.object({ item: z.string() })
const placeOrder = ({ item }: z.output<typeof Body>) => `ordered ${item}`

const EXAMPLES: Record<string, () => Promise<unknown[]>> = {
  artifacts,
  cache,
  discovery,
  messaging,
  'at-least-once': () => deliveries('at-least-once'),
  'at-most-once': () => deliveries('at-most-once'),
}

export const slice = defineSlice({
  methods: {
    placeOrder: defineMethod(Body, placeOrder),
    getOrderStatus: defineMethod(
      z.object({ orderId: z.string() }),
      (it) => `${it.orderId} is placed`,
    ),
    example: defineMethod(z.string(), (name) => EXAMPLES[name]()),
  },

  async start(given) {
    context = given
    if (context.identity.name !== 'place-order' || process.env['NO_ROUTES']) return
    await context.http.register(
      route.post('/api/orders', { body: Body }, ({ body }) => placeOrder(body)),
    )
  },
})

async function artifacts() {
  const repository = context.service<ArtifactRepo>('artifact-repo')
  const artifact = 'org.example:notes:txt:1.0'
  const existed = await repository.exists({ artifact })
  await repository.deploy({ repository: 'releases', artifact, content: btoa('hello') })
  return [
    existed,
    await repository.exists({ artifact }),
    atob((await repository.resolve({ artifact })).content),
    await repository.versions({ artifact: 'org.example:notes' }),
  ]
}

async function cache() {
  const prices = context.cache<number>('prices', {
    replicas: 3,
    writeQuorum: 2,
    defaultTtl: '5m',
    eviction: 'lfu',
    engine: 'persistent',
  })
  await prices.put('book', 9)
  await prices.put('pen', 2)
  await prices.putWithTtl('offer', 1, 1)
  await sleep(5)
  const results = [await prices.get('book'), await prices.get('offer'), await prices.remove('book')]
  await prices.clear()
  return [...results, await prices.get('pen')]
}

async function discovery(): Promise<unknown[]> {
  const caching = context.service<Caching<number>>('caching')
  const book = { cache: 'stock', key: 'book' }
  const before = await caching.get(book)
  await caching.putWithTtl({ ...book, value: 3, ttl: '5m' })
  const artifact = 'org.example:inventory:1.0.0'
  return [
    before,
    await caching.get(book),
    await context.service<ArtifactRepo>('artifact-repo').exists({ artifact }),
    await context.service<HttpRouting>('http-routing').routes(),
    await context.service<typeof slice>('inventory').getOrderStatus({ orderId: '7' }),
  ]
}

async function messaging() {
  await queue('mails').send('mail', { confirm: false })
  const mail = await new Promise((resolve) => queue('mails').consume(resolve))

  const quotes = queue<number>('quotes')
  await quotes.respond((value) => value * 2)
  const quote = await quotes.request(21)

  const news = topic('news')
  await (await news.subscribe(() => {}, { name: 'durable' })).stop()
  await news.publish('news')
  const missed = await new Promise((resolve) => news.subscribe(resolve, { name: 'durable' }))

  const events = stream('events')
  await events.append('first')
  await context.service<Messaging>('messaging').append({ stream: 'events', value: 'second' })
  const first = await new Promise((resolve) => events.consume('audit', resolve))
  const [replayed] = await Array.fromAsync(events.read({ from: 1 }))
  return [mail, quote, missed, first, replayed.value]
}

/** Fails the first attempt at a message, and returns its value. */
async function deliveries(delivery: 'at-least-once' | 'at-most-once') {
  const seen = Promise.withResolvers()
  const failing = (value: unknown) => {
    seen.resolve(value)
    throw new Error('the handler fails')
  }
  await queue(delivery).send('job')
  const consumer = await queue(delivery).consume(failing, { delivery, backoff: '1h' })
  return [await seen.promise.finally(() => consumer.stop())]
}
