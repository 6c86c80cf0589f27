/** One bad upstream or file fails nothing else, and no failure becomes "not found". */
import { describe, expect, onTestFinished, test } from 'vitest'
import { IMPOSSIBLE_PATH } from '../../../src/maven/proxy/upstream-probe.ts'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import type { Reply } from '../../support/twin/remotes.ts'
import { file, metadataOf, openProxy } from './proxy-fixture.ts'

const CENTRAL = 'https://upstream.example/maven2'
const OTHER = 'https://other.example'
const POM = '<project></project>'
const KNOWN = pomOf('known')
const MISSING = pomOf('missing')
const VERSIONS = 'org/lib/lib/maven-metadata.xml'
const PREFIXES = 'org/mojo/maven-metadata.xml'
const PLUGINS =
  '<metadata><plugins><plugin><prefix>exec</prefix><artifactId>exec</artifactId></plugin></plugins></metadata>'
const PASSWORD = { username: 'ci', password: 'secret' }

function pomOf(name: string): string {
  return `org/lib/${name}/1/${name}-1.pom`
}

async function open(central = {}, members = ['r', 'central']) {
  const proxy = await openProxy({
    central: proxySettings({ url: CENTRAL, ...central }),
    other: proxySettings({ url: OTHER }),
    public: { type: 'group', members },
  })
  onTestFinished(() => proxy.close())
  return proxy
}

/** The upstream has served a file, and answers `missing` for all others. */
async function openWithKnownFile(missing: Reply, central = {}) {
  const proxy = await open(central)
  proxy.remotes.missing = missing
  proxy.remotes.answer(KNOWN, file(POM))
  expect(await proxy.get(KNOWN)).toBe(POM)
  proxy.asked()
  return proxy
}

describe.each([
  { status: 403, refused: 'unavailable' },
  { status: 401, refused: 'withheld' },
])('$status', ({ status, refused }) => {
  test('means "not found" while a known file is served, also on another node', async () => {
    const proxy = await openWithKnownFile({ status })
    expect(await proxy.get(MISSING)).toBe('not-found')
    expect(proxy.asked()).toEqual([MISSING, KNOWN, IMPOSSIBLE_PATH, MISSING])
    expect((await proxy.status())[0]?.missingStatus).toBe(status)
    proxy.restart()
    expect(await proxy.get(MISSING)).toBe('not-found')
    expect(proxy.sleptMs).toEqual([])
  })

  test('does not when a path that cannot exist gets 404', async () => {
    const proxy = await openWithKnownFile({ status: 404 })
    proxy.remotes.answer(MISSING, { status, body: 'Quarantined' })
    expect(await proxy.get(MISSING)).toBe('withheld')
    expect(await proxy.why(MISSING)).toContain('Upstream message: "Quarantined"')
    expect(await proxy.why(MISSING)).not.toContain('--not-found-statuses')
  })

  test('means it too when one of the known files was deleted', async () => {
    const proxy = await openWithKnownFile({ status })
    proxy.remotes.answer(pomOf('deleted'), file(POM))
    await proxy.get(pomOf('deleted'))
    proxy.remotes.answer(pomOf('deleted'), { status })
    expect(await proxy.get(MISSING)).toBe('not-found')
  })

  test.each([
    ['is refused too', { status }],
    ['is limited', { status: 429 }],
    ['fails', { status: 502 }],
    ['gets no answer', { fault: 'no-answer' }],
    ['has become a login page', { body: '<html><title>Sign in</title></html>' }],
  ] as const)('does not when the known file %s', async (_, reply) => {
    const proxy = await openWithKnownFile({ status })
    proxy.remotes.answer(KNOWN, reply)
    expect([refused, 'unavailable']).toContain(await proxy.get(MISSING))
  })

  test('does not when it comes from a server to which the upstream redirects', async () => {
    const proxy = await openWithKnownFile({ status })
    proxy.remotes.answer(MISSING, { status: 303, headers: { Location: `${OTHER}/file` } })
    expect(await proxy.get(MISSING)).toBe(refused)
  })

  test('does not with a password', async () => {
    const proxy = await openWithKnownFile({ status }, PASSWORD)
    expect(await proxy.get(MISSING)).toBe('withheld')
    expect(await proxy.why(MISSING)).toContain(`central --not-found-statuses ${status}`)
  })

  test('without a known file names the setting, and delays no other file', async () => {
    const proxy = await open()
    proxy.remotes.missing = { status }
    expect(await proxy.get(MISSING)).toBe(refused)
    expect(await proxy.why(MISSING)).toContain(`central --not-found-statuses ${status}`)
    proxy.remotes.answer(KNOWN, file(POM))
    expect(await proxy.get(KNOWN)).toBe(POM)
    expect(proxy.sleptMs).toEqual([])
  })

  test('means "not found" by that setting, until the password expires', async () => {
    const proxy = await openWithKnownFile({ status }, { ...PASSWORD, notFoundStatuses: [status] })
    expect(await proxy.get(MISSING)).toBe('not-found')
    proxy.remotes.answer(KNOWN, { status })
    expect(await proxy.get(pomOf('later'))).toBe('withheld')
  })

  test.each([{}, PASSWORD])('for a checksum file means that there is none, %j', async (central) => {
    const proxy = await open(central)
    proxy.remotes.missing = { status }
    proxy.remotes.answer(KNOWN, { body: POM })
    expect(await proxy.get(KNOWN)).toBe(POM)
  })
})

test.each([
  { 'Retry-After': '600' },
  { 'X-RateLimit-Remaining': '0' },
  { 'CF-Mitigated': 'challenge' },
])('403 with %j is a rate limit, whatever is set', async (headers) => {
  const proxy = await openWithKnownFile({ status: 403, headers }, { notFoundStatuses: [403] })
  expect(await proxy.get(MISSING)).toBe('unavailable')
  expect((await proxy.status())[0]?.state).toBe('resting')
})

test.each([
  ['a CDN that rejects all cache misses', 403, 'withheld'],
  ['JitPack, which has two statuses for missing files', 401, 'not-found'],
])('after a 404 of %s, %i is %s', async (_, status, expected) => {
  const proxy = await openWithKnownFile({ status: 404 })
  await proxy.get(pomOf('other'))
  proxy.remotes.missing = { status }
  expect(await proxy.get(MISSING)).toBe(expected)
})

test("repeats a request once after a CDN's 403, if a known file is still served", async () => {
  const proxy = await openWithKnownFile({ status: 404 })
  await proxy.get(pomOf('other'))
  proxy.asked()
  proxy.remotes.answer(MISSING, { status: 403 })
  expect(await proxy.get(MISSING)).toBe('withheld')
  expect(proxy.asked()).toEqual([MISSING, KNOWN, MISSING])
})

test('a sign-in page with 203 names the password', async () => {
  const proxy = await openWithKnownFile({ status: 203, body: '<html>Sign In</html>' }, PASSWORD)
  expect(await proxy.get(MISSING)).toBe('withheld')
  expect(await proxy.why(MISSING)).toContain('Check the password of ci')
})

test('a 409 of unknown wording is no outage, and names the version setting', async () => {
  const proxy = await open({ versions: 'any' })
  proxy.remotes.missing = { status: 409 }
  for (const name of 'abcde') expect(await proxy.why(pomOf(name))).toContain('--versions')
  expect((await proxy.status())[0]?.state).toBe('ok')
})

test('the pause grows while the upstream goes on limiting the rate', async () => {
  const proxy = await openWithKnownFile({ status: 429 })
  for (let i = 0; i < 5; i++) expect(await proxy.get(MISSING)).toBe('unavailable')
  expect(proxy.asked()).toHaveLength(3)
  expect((await proxy.status())[0]).toMatchObject({ state: 'resting', waitMs: 40_000 })
})

test('the pause that a probe is told holds for all requests', async () => {
  const proxy = await openWithKnownFile({ status: 403 })
  proxy.remotes.answer(KNOWN, { status: 429, headers: { 'Retry-After': '600' } })
  expect(await proxy.get(MISSING)).toBe('unavailable')
  expect((await proxy.status())[0]).toMatchObject({ state: 'resting', waitMs: 600_000 })
})

test.each([
  ['no answer', 'blocked', { fault: 'no-answer' }],
  ['half an answer', 'blocked', { ...file(POM), fault: 'cut' }],
  ['500 for one file', 'ok', { status: 500 }],
] as const)('after %s the state is %s, and the next request is sent', async (_, state, reply) => {
  const proxy = await openWithKnownFile(reply)
  if (state === 'blocked') proxy.remotes.answer(KNOWN, reply)
  expect(await proxy.get(MISSING)).toBe('unavailable')
  expect((await proxy.status())[0]?.state).toBe(state)
  proxy.remotes.answer(MISSING, file(POM))
  expect(await proxy.get(MISSING)).toBe(POM)
  expect((await proxy.status())[0]?.state).toBe('ok')
})

test('a file is not stored unverified while its checksum is rate limited', async () => {
  const proxy = await open()
  proxy.remotes.answer(KNOWN, { body: POM })
  proxy.remotes.answer(`${KNOWN}.sha1`, { status: 429, headers: { 'Retry-After': '600' } })
  expect(await proxy.get(KNOWN)).toBe('unavailable')
  expect(proxy.asked()).toEqual([KNOWN, `${KNOWN}.sha1`])
})

describe.each([
  ['a wrong checksum', { ...file('other'), body: POM }],
  ['a page', { body: '<html></html>' }],
  ['500', { status: 500 }],
  ['400', { status: 400 }],
  ['a cut', { ...file(POM), fault: 'cut' }],
] as const)('%s', (_, reply) => {
  test('for one file blocks no other, even of a new upstream', async () => {
    const proxy = await open()
    proxy.remotes.answer(MISSING, reply)
    proxy.remotes.answer(KNOWN, file(POM))
    for (let i = 0; i < 5; i++) expect(await proxy.get(MISSING)).toBe('unavailable')
    expect(await proxy.get(KNOWN)).toBe(POM)
  })

  test('for many files blocks nothing while a known one is served', async () => {
    const proxy = await openWithKnownFile(reply)
    for (const name of 'abcde') expect(await proxy.get(pomOf(name))).toBe('unavailable')
    proxy.remotes.answer(pomOf('good'), file(POM))
    expect(await proxy.get(pomOf('good'))).toBe(POM)
  })
})

test('an upstream that fails for the known file too is blocked', async () => {
  const proxy = await openWithKnownFile({ status: 500 })
  proxy.remotes.answer(KNOWN, { status: 500 })
  for (let i = 0; i < 5; i++) expect(await proxy.get(MISSING)).toBe('unavailable')
  const trial = [MISSING, KNOWN]
  expect(proxy.asked()).toEqual([MISSING, MISSING, MISSING, KNOWN, ...trial])
})

describe.each([502, 401, 403])('while another upstream answers %i', (status) => {
  test.each([
    ['before', ['other', 'central']],
    ['after', ['central', 'other']],
  ])('%s it, the cached metadata of central are served', async (_, members) => {
    const proxy = await open({}, members)
    proxy.remotes.answer(`${CENTRAL}/${PREFIXES}`, { body: PLUGINS })
    expect(await proxy.get(PREFIXES)).toContain('<prefix>exec')
    proxy.remotes.missing = { status }
    proxy.pass(2)
    expect(await proxy.get(PREFIXES)).toContain('<prefix>exec')
  })

  test('the versions of an earlier one are served, and its "not found" is not', async () => {
    const proxy = await open({}, ['central', 'other'])
    proxy.remotes.missing = { status }
    proxy.remotes.answer(`${CENTRAL}/${VERSIONS}`, metadataOf('1.0'))
    proxy.remotes.answer(`${CENTRAL}/${PREFIXES}`, { status: 404 })
    expect(await proxy.get(VERSIONS)).toContain('<version>1.0')
    expect(['unavailable', 'withheld']).toContain(await proxy.get(PREFIXES))
  })

  test('a later one stands in for it only during an outage', async () => {
    const proxy = await open({}, ['other', 'central'])
    proxy.remotes.missing = { status }
    proxy.remotes.answer(`${CENTRAL}/${VERSIONS}`, metadataOf('99.0'))
    const expected = status === 502 ? /<version>99.0/ : /^(?:unavailable|withheld)$/
    for (const _ of [1, 2]) expect(await proxy.get(VERSIONS)).toMatch(expected)
  })

  test('our own plugins are found by their prefixes', async () => {
    const proxy = await open()
    proxy.remotes.missing = { status }
    await proxy.tree.addPlugin('r', 'org/mojo', { prefix: 'ours', artifactId: 'ours' })
    expect(await proxy.get(PREFIXES)).toContain('<prefix>ours')
  })
})
