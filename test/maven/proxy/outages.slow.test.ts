/** Pauses, redirects and merged lists, with concurrent requests in virtual time. */
import { expect, test } from 'vitest'
import { openGroup, TODAY_MS } from '../model-based/upstreams/group.ts'

const LIB = 'org.lib:lib'
const LIMITED = { status: 429, headers: { 'retry-after': '1800' } }

test('a 429 stops the requests that are queued, until a reset', async () => {
  const { standIns, network, run, pom, core } = await openGroup(['central'])
  network.faults.set('central', () => LIMITED)
  const all = Array.from({ length: 100 }, (_, version) => pom(LIB, `${version}`))
  expect(new Set(await run(Promise.all(all)))).toEqual(new Set(['unavailable']))
  expect(network.requests).toHaveLength(32)
  network.faults.clear()
  standIns.publish('central', LIB, '1')
  core().proxies.reset('central')
  expect(await run(pom(LIB, '1'))).toBe('central')
})

test('a reset also wakes a request that waits for a short rate limit', async () => {
  const { standIns, network, run, pom, core, clock } = await openGroup(['central'])
  standIns.publish('central', LIB, '1')
  network.faults.set('central', () => ({ status: 429, headers: { 'retry-after': '8' } }))
  const waiting = pom(LIB, '1')
  const withinSecond = () => run(Promise.race([waiting, clock.sleep(1_000)]))
  expect(await withinSecond()).toBeUndefined()
  network.faults.clear()
  core().proxies.reset('central')
  expect(await withinSecond()).toBe('central')
})

test('files that are rejected unread give their connections back', async () => {
  const { standIns, network, run, pom } = await openGroup(['central'])
  network.faults.set('central', () => ({ headers: { 'content-length': '9000000000' } }))
  await run(Promise.all(Array.from({ length: 30 }, (_, version) => pom(LIB, `${version}`))))
  network.faults.clear()
  standIns.publish('central', LIB, '1')
  expect(await run(pom(LIB, '1'))).toBe('central')
})

test('requests that arrive together with a successful trial are served too', async () => {
  const { standIns, network, run, pom, clock } = await openGroup(['central'])
  const versions = ['1', '2', '3', '4', '5']
  for (const version of versions) standIns.publish('central', LIB, version)
  network.faults.set('central', () => 'reset')
  for (const version of versions) await run(pom(LIB, version))
  network.faults.clear()
  await clock.advance(15_000)
  const responses = await run(Promise.all(versions.map((version) => pom(LIB, version))))
  expect(new Set(responses)).toEqual(new Set(['central']))
})

test('a cached list of SNAPSHOTs does not stand in for the releases of a failing upstream', async () => {
  const { standIns, network, run, versions } = await openGroup(['central', 'mixed', 'vendor'])
  standIns.publish('mixed', LIB, '1-SNAPSHOT')
  await run(versions(LIB, 'mixed'))
  network.faults.set('central', () => 'reset')
  expect(await run(versions(LIB))).toBe('unavailable')
})

test('nobody waits for a long outage, or while there is an older copy', async () => {
  const { standIns, network, run, pom, versions, clock } = await openGroup(['mixed'])
  standIns.publish('mixed', LIB, '1')
  await run(versions(LIB))
  await clock.advance(2 * 60 * 60_000)
  network.faults.set('mixed', () => 'reset')
  const soon = (work) => run(Promise.race([work, clock.sleep(1_000)]))
  expect(await soon(versions(LIB))).toEqual(['1'])
  await run(pom(LIB, '1'))
  expect(await soon(pom(LIB, '2'))).toBe('unavailable')
})

test.each(['portal', 'central'])(
  'a 429 of Central through %s pauses both routes, but no plugin',
  async (route) => {
    const { standIns, network, run, pom } = await openGroup()
    network.faults.set('central', () => LIMITED)
    for (const from of [route, 'portal', 'central']) {
      expect(await run(pom(LIB, '1', from))).toBe('unavailable')
    }
    expect(network.requests.filter(({ server }) => server === 'central')).toHaveLength(1)
    standIns.publish('portal', 'org.lib:plugin', '1')
    expect(await run(pom('org.lib:plugin', '1', 'portal'))).toBe('portal')
  },
)

test.each([
  [{ offline: true }, 'withheld'],
  [{ allow: ['org.other'] }, 'not-found'],
  [{ versions: 'snapshot' }, 'not-found'],
])('a redirect obeys %j, and later members are still asked', async (central, refusal) => {
  const { standIns, network, run, pom, versions } = await openGroup(['portal', 'mixed'], {
    central,
  })
  standIns.publish('central', LIB, '1')
  standIns.publish('mixed', 'org.lib:other', '1')
  expect(await run(pom(LIB, '1'))).toBe(refusal)
  expect(await run(pom('org.lib:other', '1'))).toBe('mixed')
  expect(network.requests.map(({ server }) => server)).not.toContain('central')
  expect(await run(versions(LIB))).toEqual([])
})

test('redirects to a silent Central are paused, and resume within 15 seconds', async () => {
  const { standIns, network, run, pom, clock } = await openGroup(['portal', 'central'])
  standIns.publish('central', LIB, '1')
  network.faults.set('central', () => 'reset')
  for (let count = 0; count < 10; count++) expect(await run(pom(LIB, '1'))).toBe('unavailable')
  // Four through each member, which has its own circuit breaker.
  expect(network.requests.filter(({ server }) => server === 'central')).toHaveLength(8)
  network.faults.clear()
  await clock.advance(15_000)
  expect(await run(pom(LIB, '1'))).toBe('central')
})

test('a rule also holds for copies that a redirect has brought before it was set', async () => {
  const group = await openGroup(['portal'], { central: { minAge: undefined } })
  group.standIns.publish('central', LIB, '1', { timeMs: TODAY_MS })
  expect(await group.run(group.pom(LIB, '1'))).toBe('central')
  group.restart({})
  expect(await group.run(group.pom(LIB, '1'))).toBe('blocked')
  group.restart({ central: { minAgeExempt: [`${LIB}:1`] } })
  expect(await group.run(group.pom(LIB, '1'))).toBe('central')
  group.restart({ central: { minAge: undefined, deny: ['org.lib'] } })
  expect(await group.run(group.pom(LIB, '1'))).toBe('not-found')
})

test('a version that is too new is not listed for a later upstream either', async () => {
  const { standIns, run, pom, versions } = await openGroup(['central', 'mixed'])
  for (const server of ['central', 'mixed']) {
    standIns.publish(server, LIB, '1')
    standIns.publish(server, LIB, '2', { timeMs: TODAY_MS })
  }
  expect(await run(versions(LIB))).toEqual(['1'])
  expect(await run(pom(LIB, '2'))).toBe('blocked')
})
