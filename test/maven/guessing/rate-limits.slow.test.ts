/** Prefetching fails no build that passes without it, behind an upstream that limits requests. */
import { describe, expect, test } from 'vitest'
import { openGroup } from '../model-based/upstreams/group.ts'
import { LATENCY_MS, urlOf } from '../model-based/upstreams/network.ts'
import { dependsOn } from './pom-parts.ts'

const LIMITED = { status: 429, headers: { 'retry-after': '60' } }
const PARTS = Array.from({ length: 60 }, (_, at) => `g:part${at}`)

async function open(server = 'central', members = [server], settings = {}) {
  const group = await openGroup(members, settings)
  group.standIns.publish(server, 'g:kit', '1', { body: dependsOn(...PARTS) })
  for (const part of [...PARTS, 'g:other']) group.standIns.publish(server, part, '1')
  return group
}

/** Refuses a request if `count` others were accepted within `periodMs`. */
function limit({ clock }, count, periodMs) {
  const acceptedMs = []
  const refusals = { count: 0 }
  const fault = () => {
    if (!(acceptedMs.at(-count) > clock.nowMs() - periodMs))
      return void acceptedMs.push(clock.nowMs())
    refusals.count += 1
    return LIMITED
  }
  return { fault, refusals }
}

test.each([
  ['6 requests at once', 'central', 6, LATENCY_MS],
  ['25 requests a second', 'central', 25, 1_000],
  ['45 requests a second, with checksum files', 'mixed', 45, 1_000],
])('a build gets all POMs from an upstream that allows %s', async (_, server, count, periodMs) => {
  const group = await open(server)
  const { fault, refusals } = limit(group, count, periodMs)
  group.network.faults.set(server, fault)
  for (const library of ['g:kit', ...PARTS]) {
    expect(await group.run(group.pom(library, '1')), library).toBe(server)
  }
  expect(refusals.count).toBeGreaterThan(0)
})

describe("a rate limit for a build's own request", () => {
  /** Lets guesses end, and then limits some requests. Returns the times of all, and the result. */
  async function limitAfterGuesses(group, { pauseMs, count, from = 'public' }) {
    const { clock, network, run, pom } = group
    await run(pom('g:kit', '1'))
    while (network.guesses.length < PARTS.length) await run(clock.sleep(LATENCY_MS))
    await run(clock.sleep(pauseMs))
    const timesMs = []
    network.faults.set('central', () => (timesMs.push(clock.nowMs()) > count ? undefined : LIMITED))
    const result = await run(pom('g:other', '1', from))
    const [status] = (await group.core().proxies.status()).value.filter(
      (it) => it.name === 'central',
    )
    return { result, delaysMs: timesMs.map((ms) => ms - timesMs[0]), status }
  }

  test('stops guessing soon after a guess, and the request is repeated', async () => {
    expect(await limitAfterGuesses(await open(), { pauseMs: 3_000, count: 1 })).toMatchObject({
      result: 'central',
      delaysMs: [0, LATENCY_MS + 2_000],
      status: { state: 'ok', guesses: { pause: 'rate-limit' } },
    })
  })

  test('is obeyed the second time', async () => {
    expect(await limitAfterGuesses(await open(), { pauseMs: 100, count: 2 })).toMatchObject({
      result: 'unavailable',
      delaysMs: [0, LATENCY_MS + 2_000],
      status: { state: 'resting' },
    })
  })

  test('is obeyed at once long after a guess', async () => {
    expect(await limitAfterGuesses(await open(), { pauseMs: 6_000, count: 1 })).toMatchObject({
      result: 'unavailable',
      delaysMs: [0],
      status: { state: 'resting' },
    })
  })

  test('is repeated too if another proxy of that server has guessed', async () => {
    const vendor = { url: `${urlOf('central')}-vendor`, prefetch: 'off' }
    const group = await open('central', ['central'], { vendor })
    const limited = await limitAfterGuesses(group, { pauseMs: 100, count: 1, from: 'vendor' })
    expect(limited).toMatchObject({
      result: 'central',
      status: { guesses: { pause: 'rate-limit' } },
    })
  })
})
