/** What `aether/slice/messaging` promises, in unit tests and on a node. */
import { afterEach, expect, test, vi } from 'vitest'
import { CallError } from '../../../lib/slice/index.js'
import { queue, stream, topic } from '../../../lib/slice/messaging.js'

const SOON = { timeout: 20_000, interval: 10 }

/** A message that is sent to a consumer while it stops is redelivered after this time. */
const ackTimeout = '5s'

export function messagingConformance(): void {
  const consumers = []
  const running = async (starting) => {
    consumers.push(await starting)
    return consumers.at(-1)
  }
  const muteConsumers = () => vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const fresh = () => `n-${crypto.randomUUID()}`
  const range = (count: number) => Array.from({ length: count }, (_, at) => at)

  afterEach(async () => {
    await Promise.all(consumers.splice(0).map((consumer) => consumer.stop()))
    vi.restoreAllMocks()
  })

  test('a queue gives each message to one of its consumers', async () => {
    const jobs = queue(fresh())
    await Promise.all(range(50).map((at) => jobs.send(at)))
    const seen = []
    for (const _ of range(3)) await running(jobs.consume((at) => seen.push(at), { prefetch: 4 }))
    await Promise.all(range(50).map((at) => jobs.send(50 + at)))
    await expect.poll(() => seen.toSorted((a, b) => a - b), SOON).toEqual(range(100))
  })

  test('messages keep their order across the handles of a destination', async () => {
    const [name, seen] = [fresh(), []]
    const handles = [stream(name), stream(name)]
    const positions = await Promise.all(
      range(50).map((at) => handles[at % 2].append(at, { key: 'a' })),
    )
    expect(positions.map(({ offset }) => offset)).toEqual(range(50))

    const jobs = fresh()
    await running(queue(jobs).respond((at) => seen.push(at), { prefetch: 1 }))
    for (const at of range(5)) void queue(jobs).send(at)
    await queue(jobs).request(5)
    expect(seen).toEqual(range(6))
  })

  test('a consumer holds no more messages than its prefetch', async () => {
    const jobs = queue(fresh())
    await Promise.all(range(10).map((at) => jobs.send(at)))
    const gate = Promise.withResolvers<void>()
    const [slow, quick] = [[], []]
    await running(jobs.consume((at) => slow.push(at) && gate.promise, { prefetch: 3 }))
    await running(jobs.consume((at) => quick.push(at)))
    await expect.poll(() => quick.length, SOON).toBe(7)
    expect(slow).toEqual([0, 1, 2])
    gate.resolve()
  })

  test('a message that keeps failing becomes a dead letter, and can be sent again', async () => {
    muteConsumers()
    const jobs = queue(fresh())
    const attempts = []
    let isBroken = true
    const handler = (_, { attempt, key, headers }) => {
      attempts.push([attempt, key, headers])
      if (isBroken) throw new RangeError('no stock')
    }
    await running(jobs.consume(handler, { maxAttempts: 3, backoff: 1 }))
    await jobs.send({ id: 7 }, { key: 'k', headers: { trace: 'é' } })
    const letter = { value: { id: 7 }, key: 'k', error: 'RangeError: no stock', attempts: 3 }
    await expect.poll(() => jobs.deadLetters(), SOON).toMatchObject([letter])
    isBroken = false
    expect(await jobs.redrive()).toBe(1)
    const expected = [1, 2, 3, 1].map((attempt) => [attempt, 'k', { trace: 'é' }])
    await expect.poll(() => attempts, SOON).toEqual(expected)
    expect(await jobs.deadLetters()).toEqual([])
  })

  test('with a prefetch of 1, nothing overtakes a message that waits for its retry', async () => {
    muteConsumers()
    const jobs = queue(fresh())
    const seen = []
    const handler = (value, { attempt }) => {
      seen.push(`${value}${attempt}`)
      if (value === 'b' || (value === 'a' && attempt === 1)) throw new Error('not now')
    }
    for (const value of ['a', 'b', 'c']) await jobs.send(value)
    await running(jobs.consume(handler, { prefetch: 1, backoff: 50, maxAttempts: 2 }))
    await expect.poll(() => seen, SOON).toEqual(['a1', 'a2', 'b1', 'b2', 'c1'])
  })

  test('at most once, a message that fails does not come again', async () => {
    muteConsumers()
    const jobs = queue(fresh())
    const seen = []
    const handler = (value) => seen.push(value) && Promise.reject(new Error('lost'))
    await running(jobs.consume(handler, { delivery: 'at-most-once', backoff: 0, prefetch: 1 }))
    for (const value of ['a', 'b', 'c']) await jobs.send(value)
    await expect.poll(() => seen, SOON).toEqual(['a', 'b', 'c'])
  })

  test('fire-and-forget resolves with nothing, and the message arrives', async () => {
    const jobs = queue(fresh())
    const seen = []
    expect(await jobs.send('a', { confirm: false })).toBeUndefined()
    await running(jobs.consume((value) => seen.push(value)))
    await expect.poll(() => seen, SOON).toEqual(['a'])
  })

  test('a request gets its reply, the error of the responder, or a time-out', async () => {
    muteConsumers()
    const prices = queue(fresh())
    await expect(prices.request('early', { timeout: 20 })).rejects.toMatchObject({
      kind: 'timeout',
    })
    const asked = []
    await running(
      prices.respond((item) => {
        asked.push(item)
        if (item === 'gold') throw new CallError('refused-input', 'not for sale')
        if (item === 'bug') throw new Error('a secret')
        return { item, cents: 120 }
      }),
    )
    expect(await prices.request('tea')).toEqual({ item: 'tea', cents: 120 })
    const refused = { kind: 'failed', message: 'not for sale' }
    await expect(prices.request('gold')).rejects.toMatchObject(refused)
    await expect(prices.request('bug')).rejects.toThrow('see its log for the error')
    expect(asked).toEqual(['tea', 'gold', 'bug'])
  })

  test('a topic reaches every subscriber, and a durable one also while it is away', async () => {
    const news = topic(fresh())
    await news.publish('before')
    const [live, mail] = [[], []]
    const subscribe = () =>
      news.subscribe((it) => mail.push(it), { name: 'mail', prefetch: 1, ackTimeout })
    await running(news.subscribe((it) => live.push(it), { prefetch: 1 }))
    const first = await subscribe()
    await news.publish('a')
    await expect.poll(() => mail, SOON).toEqual(['a'])
    await first.stop()
    await news.publish('b')
    await running(subscribe())
    await expect
      .poll(() => [live, mail], SOON)
      .toEqual([
        ['a', 'b'],
        ['a', 'b'],
      ])
  })

  test('dead letters of a subscription are sent again to that subscription alone', async () => {
    muteConsumers()
    const news = topic(fresh())
    const [good, bad] = [[], []]
    const failsOnce = (it) => bad.push(it) === 1 && Promise.reject(new Error('down'))
    await running(news.subscribe((it) => good.push(it), { name: 'good' }))
    await running(news.subscribe(failsOnce, { name: 'bad', maxAttempts: 1 }))
    await news.publish('a')
    await expect.poll(() => news.deadLetters('bad'), SOON).toHaveLength(1)
    await news.redrive('bad')
    await news.publish('b')
    await expect
      .poll(() => [good, bad], SOON)
      .toEqual([
        ['a', 'b'],
        ['a', 'a', 'b'],
      ])
  })

  test('a stream is replayed from an offset or a time', async () => {
    const events = stream(fresh())
    const valuesFrom = async (from) =>
      (await Array.fromAsync(events.read({ from }))).map((it) => it.value)
    expect(await valuesFrom('earliest')).toEqual([])
    await Promise.all(range(1_200).map((at) => events.append(at)))
    const [{ timestampMs }] = await Array.fromAsync(events.read({ from: 1_199 }))
    await expect.poll(() => Date.now(), SOON).toBeGreaterThan(timestampMs + 1)
    expect(await events.append('late')).toEqual({ partition: 0, offset: 1_200 })
    expect(await valuesFrom('earliest')).toEqual([...range(1_200), 'late'])
    expect(await valuesFrom(1_199)).toEqual([1_199, 'late'])
    expect(await valuesFrom(new Date(timestampMs + 1))).toEqual(['late'])
    expect(await valuesFrom('latest')).toEqual([])
  })

  test('a group keeps the order through failures, goes on where it was, and seeks', async () => {
    muteConsumers()
    const events = stream(fresh())
    await Promise.all(range(4).map((at) => events.append(at)))
    const seen = []
    const handler = (at, { attempt }) => {
      seen.push(at)
      if (at === 2 && attempt < 3) throw new Error('not yet')
    }
    const first = await events.consume('g', handler, { backoff: 1, ackTimeout })
    await expect.poll(() => seen, SOON).toEqual([0, 1, 2, 2, 2, 3])
    await first.stop()
    seen.length = 0
    await events.append(4)
    const second = await events.consume('g', handler, { ackTimeout })
    await expect.poll(() => seen, SOON).toEqual([4])
    await second.stop()
    await events.seek('g', 3)
    await running(events.consume('g', handler))
    await expect.poll(() => seen, SOON).toEqual([4, 3, 4])
  })

  test('values are JSON, text or bytes', async () => {
    const name = fresh()
    const bytes = Uint8Array.of(0, 255, 128)
    await stream(name, { format: 'bytes' }).append(bytes, { key: 'ü', headers: { a: 'b' } })
    await stream(name, { format: 'text' }).append('not json')
    await stream(name).append(null, { key: 'gone' })
    expect(await Array.fromAsync(stream(name, { format: 'bytes' }).read())).toMatchObject([
      { value: bytes, key: 'ü', headers: { a: 'b' } },
      { value: new TextEncoder().encode('not json'), key: undefined },
      { value: null, key: 'gone' },
    ])
  })

  test('a message that is refused does not take its neighbours with it', async () => {
    const jobs = queue(fresh())
    const sent = await Promise.allSettled([
      jobs.send('a'),
      jobs.send('b', { headers: { 'aether-reply-to': 'x' } }),
      jobs.send('x'.repeat(1_100_000)),
      jobs.send('c'),
      queue('no spaces').send('d'),
    ])
    const outcomes = sent.map(({ value, reason }) => value?.offset ?? reason.kind)
    expect(outcomes).toEqual([0, 'refused-input', 'refused-input', 1, 'refused-input'])
  })
}
