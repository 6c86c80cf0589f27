/** When a group ignores a failing member, and how long it waits for one, in virtual time. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { credentialsIdOf } from '../../../src/outbound/remotes/remotes.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { openGroup, TODAY_MS } from '../model-based/upstreams/group.ts'
import { DAY_MS, LOGIN, MEMBER_FAULTS } from '../model-based/upstreams/known-absence.ts'

const LIB = 'org.lib:lib'
const PARTNER = { ...LOGIN, exclusive: ['com.vendor'] }
const FAILURE = /^(?:unavailable|withheld)$/

/** A group in which `mixed`, the member after `vendor`, has version 1 of the library. */
async function open(vendor) {
  const group = await openGroup(['vendor', 'mixed'], { vendor })
  group.standIns.publish('mixed', LIB, '1')
  return {
    ...group,
    fail: (fault) => group.network.faults.set('vendor', fault),
    get: (...request) => group.run(group.pom(...request)),
  }
}

describe.each(['down', 'rejecting its password'])('a member that is %s', (state) => {
  const fault = MEMBER_FAULTS[state]

  test('still fails its own groupIds, those that it has supplied, and its own URL', async () => {
    const { standIns, fail, get, run, has, versions } = await open(PARTNER)
    standIns.publish('vendor', 'org.patched:a', '1')
    standIns.publish('vendor', 'org.listed:a', '1')
    await run(has('org.patched:a', '1', '.pom'))
    await run(versions('org.listed:a'))
    fail(fault)
    for (const library of ['com.vendor.sub:sdk', 'org.patched:b', 'org.listed:a']) {
      standIns.publish('mixed', library, '1')
      expect(await get(library, '1'), library).toMatch(FAILURE)
    }
    expect(await get(LIB, '1', 'vendor')).toMatch(FAILURE)
    expect(await run(versions(LIB, 'vendor'))).toMatch(FAILURE)
    expect(await get(LIB, '1')).toBe('mixed')
  })

  test('may have any file if its exclusive list is empty', async () => {
    const { fail, get } = await open({ ...LOGIN, exclusive: [] })
    fail(fault)
    expect(await get(LIB, '1')).toMatch(FAILURE)
  })

  test('is asked again after it recovers, since no 404 was cached', async () => {
    const { standIns, fail, get, clock } = await open(PARTNER)
    standIns.publish('vendor', LIB, '2')
    fail(fault)
    expect(await get(LIB, '2')).toBe('not-found')
    fail(undefined)
    await clock.advance(state === 'down' ? 15_000 : 15 * 60_000)
    expect(await get(LIB, '2')).toBe('vendor')
  })

  test('applies its min_age to the files and lists of later members', async () => {
    const { standIns, fail, get, run, versions } = await open({ ...PARTNER, minAge: '7d' })
    standIns.publish('mixed', LIB, '2', { timeMs: TODAY_MS })
    fail(fault)
    expect(await run(versions(LIB))).toEqual(['1'])
    expect([await get(LIB, '1'), await get(LIB, '2')]).toEqual(['mixed', 'blocked'])
  })

  test.each([
    ['a quarantine', { status: 403 }],
    ['a wrong checksum', { body: '<project/>', headers: { 'x-checksum-sha1': '0'.repeat(40) } }],
  ])('is not ignored for a file after %s, until it responds with 404', async (_, reply) => {
    const { fail, get, clock } = await open(PARTNER)
    expect(await get(LIB, '1', 'vendor')).toBe('not-found')
    for (const each of [() => reply, fault]) {
      await clock.advance(DAY_MS)
      fail(each)
      expect(await get(LIB, '1')).toMatch(FAILURE)
    }
    await clock.advance(DAY_MS)
    fail(undefined)
    expect(await get(LIB, '1')).toBe('mixed')
  })
})

test.each(['rejecting its password', 'asking to sign in'])(
  'a member that is %s gets no requests for other libraries, until its own file succeeds',
  async (state) => {
    const { standIns, network, fail, get, run, versions, clock } = await open(PARTNER)
    const logins = () => network.requests.filter(({ server }) => server === 'vendor').length
    standIns.publish('vendor', 'com.vendor:sdk', '1')
    standIns.publish('vendor', LIB, '2')
    fail(MEMBER_FAULTS[state])
    expect(await get('org.lib:first', '1')).toBe('not-found')
    await clock.advance(14 * 60_000)
    expect([await get(LIB, '1'), await run(versions(LIB))]).toEqual(['mixed', ['1']])
    expect(logins()).toBe(1)
    fail(undefined)
    expect([await get('com.vendor:sdk', '1'), await get(LIB, '2')]).toEqual(['vendor', 'vendor'])
  },
)

test('a member that has rejected its password is asked again when the password file changes', async () => {
  const passwordFile = join(temporaryDirectory(), 'password')
  writeFileSync(passwordFile, 'expired')
  const { standIns, network, fail, get } = await open({
    ...PARTNER,
    password: undefined,
    passwordFile,
  })
  network.credentialsId = credentialsIdOf
  standIns.publish('vendor', LIB, '2')
  for (const fault of [MEMBER_FAULTS['rejecting its password'], undefined]) {
    fail(fault)
    expect(await get(LIB, '2')).toBe('not-found')
  }
  writeFileSync(passwordFile, 'renewed')
  expect(await get(LIB, '2')).toBe('vendor')
})

test.each(['parked', 'empty'])(
  'a member that is %s is skipped, and shown as failing',
  async (state) => {
    const { fail, get, run, versions, core } = await open({})
    fail(MEMBER_FAULTS[state])
    expect(await get(LIB, '1')).toBe('mixed')
    expect(await run(versions(LIB))).toEqual(['1'])
    expect(await get(LIB, '2')).toBe('unavailable')
    const { value: all } = await core().proxies.status()
    expect(all.find(({ name }) => name === 'vendor')).toMatchObject({ isFailing: true })
  },
)

test.each([
  ['an open member', ['central', 'mixed'], {}, 'mixed'],
  ['a partner', ['central', 'mixed'], PARTNER, 'mixed'],
  ['the target of a redirect', ['portal', 'mixed'], {}, 'mixed'],
  ['the only member', ['central'], {}, 'unavailable'],
])(
  'no request waits for the timeout of a trial while %s hangs',
  async (_, members, central, expected) => {
    const { standIns, network, run, pom, clock } = await openGroup(members, { central })
    network.faults.set('central', MEMBER_FAULTS.hanging)
    const waitsMs = []
    for (let version = 0; version < 20; version++) {
      standIns.publish('mixed', LIB, `${version}`)
      const startMs = clock.nowMs()
      expect(await run(pom(LIB, `${version}`))).toBe(expected)
      waitsMs.push(clock.nowMs() - startMs)
      await run(clock.sleep(2_000))
    }
    expect(Math.max(...waitsMs.slice(2))).toBeLessThan(2_000)
    network.faults.clear()
    await run(clock.sleep(15_000))
    for (const server of ['central', 'mixed']) standIns.publish(server, LIB, '99')
    expect(await run(pom(LIB, '99'))).toBe('central')
  },
)
