import { expect, test } from 'vitest'
import { Pace } from '../../../src/base/pace.ts'
import { ok } from '../../../src/base/result.ts'
import { refusal } from '../../../src/maven/model/refusal.ts'
import { Indexer } from '../../../src/maven/search/indexer.ts'

const MODULE_MS = 50
const UPDATE_MS = 8

/**
 * Deploys modules in virtual time, on a node that looks idle between the uploads. Returns the time
 * at which each module was indexed.
 */
async function indexingTimesOf(deployMs: number, moduleMs = MODULE_MS): Promise<number[]> {
  const moduleCount = deployMs / moduleMs
  const finished = Promise.withResolvers<number[]>()
  const times = []
  let nowMs = 0
  let deployed = 0
  const advance = (ms: number) => {
    nowMs += ms
    while (deployed < moduleCount && deployed * moduleMs <= nowMs) {
      indexer.add({ repository: 'releases', artifactDirectory: `com/acme/m${deployed++}` })
    }
  }
  const sleep = async (ms: number) => advance(ms)
  const pace = new Pace({
    nowMs: () => nowMs,
    nextTurn: async () => {},
    utilizationDuring: (ms) => sleep(ms).then(() => 0),
  })
  const update = async () => {
    advance(UPDATE_MS)
    if (times.push(nowMs) === moduleCount) finished.resolve(times)
    return ok(true)
  }
  const indexer = new Indexer(
    { store: { nowMs: () => nowMs }, sleep, pace },
    { update, forget: () => {} },
  )
  advance(0)
  // Time passes only while the indexer sleeps or works, so skip its idle periods.
  while (deployed < moduleCount) {
    await new Promise(setImmediate)
    advance(Math.max(0, deployed * moduleMs - nowMs))
  }
  return finished.promise
}

test('a short deploy is indexed after its end', async () => {
  expect((await indexingTimesOf(20_000))[0]).toBeGreaterThan(20_000)
})

test('indexing takes a tenth of each part of a long deploy, and then catches up', async () => {
  const times = await indexingTimesOf(60_000)
  for (let fromMs = 30_000; fromMs < 60_000; fromMs += 5_000) {
    const count = times.filter((ms) => ms >= fromMs && ms < fromMs + 5_000).length
    expect((count * UPDATE_MS) / 5_000).toBeCloseTo(0.1, 1)
  }
  expect(times.at(-1)).toBeLessThan(62_000 + times.length * UPDATE_MS)
})

test('the modules of a build that pauses between them are indexed together', async () => {
  const times = await indexingTimesOf(100_000, 2_500)
  expect(times[0]).toBeLessThan(2_500)
  const batchStarts = times.filter((ms, at) => at === 0 || ms - times[at - 1] > 1_000)
  expect(batchStarts.length).toBeLessThan(8)
  expect(times.at(-1)).toBeLessThan(105_000)
})

test.each(['hasNewInputs', 'isRebuilt'])('a retry keeps %s, also after a deploy', async (flag) => {
  const key = { repository: 'releases', artifactDirectory: 'com/acme/app' }
  const retried = Promise.withResolvers()
  const update = async (request) => {
    retried.resolve(request)
    return ok(true)
  }
  const sleep = async () => {}
  const pace = new Pace({ nowMs: () => 0, nextTurn: sleep, utilizationDuring: async () => 0 })
  const indexer = new Indexer(
    { store: { nowMs: () => 0 }, sleep, pace },
    { update, forget: () => {} },
  )
  indexer.retryLater({ ...key, versions: ['1'], [flag]: true }, refusal('unavailable', 'No quorum'))
  indexer.add({ ...key, versions: ['2'] })
  expect(await retried.promise).toMatchObject({ versions: ['1', '2'], [flag]: true })
})
