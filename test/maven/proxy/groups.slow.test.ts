import { describe, expect, onTestFinished, test } from 'vitest'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import { file, metadataOf, openProxy } from './proxy-fixture.ts'

const LIST = 'org/lib/lib/maven-metadata.xml'
const LOGIN = { username: 'ci', password: 'secret' }
const OLD = { 'Last-Modified': new Date(1_000).toUTCString() }

const pathOf = (version, ending = '.pom') => `org/lib/lib/${version}/lib-${version}${ending}`
const urlOf = (name) => `https://${name}.example`

/** A group of the proxies `first` and `second`. Each file's content is its upstream's name. */
async function openGroup(first = {}, second = {}) {
  const settingsOf = (changes) => ({
    first: proxySettings({ url: urlOf('first'), ...first, ...changes.first }),
    second: proxySettings({ url: urlOf('second'), ...second, ...changes.second }),
    public: { type: 'group', members: ['r', 'first', 'second'] },
  })
  const proxy = await openProxy(settingsOf({}))
  onTestFinished(() => proxy.close())
  const respond = (name, path, reply) => proxy.remotes.answer(`${urlOf(name)}/${path}`, reply)
  return {
    ...proxy,
    respond,
    change: (changes) => proxy.restart(settingsOf(changes)),
    publish(name, ...versions) {
      for (const version of versions) respond(name, pathOf(version), file(name, OLD))
      respond(name, LIST, metadataOf(...versions))
    },
    async versions() {
      const list = await proxy.get(LIST)
      return list.match(/(?<=<version>)[^<]+/g) ?? list
    },
    requestsTo: (name) => proxy.remotes.requests.filter(({ url }) => url === urlOf(name)),
  }
}

test.each([
  ['1.0', '2.0-ccs'],
  ['2.0-ccs', '1.0'],
])('a group serves and lists the versions of all upstreams, %s first', async (...versions) => {
  const group = await openGroup()
  group.publish('first', '1.0')
  group.publish('second', '1.0', '2.0-ccs')
  for (const version of versions) {
    expect(await group.get(pathOf(version))).toBe(version === '1.0' ? 'first' : 'second')
    group.pass(60)
  }
  expect(await group.versions()).toEqual(['1.0', '2.0-ccs'])
})

test('a jar can come from another upstream than its POM', async () => {
  const group = await openGroup()
  group.publish('first', '1.0')
  group.respond('second', pathOf('1.0', '.jar'), file('second'))
  expect(await group.get(pathOf('1.0'))).toBe('first')
  expect(await group.get(pathOf('1.0', '.jar'))).toBe('second')
})

describe('exclusive', () => {
  test('keeps a groupId from other upstreams, on every route and during an outage', async () => {
    const group = await openGroup({}, { exclusive: ['org.lib'] })
    group.publish('first', '1.0', '1.99')
    group.publish('second', '1.0')
    expect(await group.versions()).toEqual(['1.0'])
    expect(await group.get(pathOf('1.0'))).toBe('second')
    expect(await group.why(pathOf('1.99'))).toContain("org.lib is exclusive to 'second'")
    expect(await group.get(pathOf('1.99'), 'first')).toBe('withheld')
    group.respond('second', pathOf('1.99'), { status: 503 })
    group.respond('second', pathOf('2.0'), { status: 503 })
    group.pass(60)
    expect(await group.get(pathOf('1.99'))).toBe('not-found')
    expect(await group.get(pathOf('2.0'))).toBe('unavailable')
    expect(group.requestsTo('first')).toEqual([])
  })

  test('stops the copies that other proxies have fetched before', async () => {
    const group = await openGroup()
    group.publish('first', '1.0', '1.99')
    group.publish('second', '1.0')
    for (const version of ['1.0', '1.99']) expect(await group.get(pathOf(version))).toBe('first')
    group.change({ second: { exclusive: ['org'] } })
    expect(await group.get(pathOf('1.0'))).toBe('second')
    expect(await group.get(pathOf('1.99'))).toBe('not-found')
  })

  test.each([
    [['org.lib'], ['org.lib'], ['1', '2']],
    [['org'], ['org.lib'], ['2']],
    [['org.li'], [], ['1', '2']],
  ])('%j and %j list the versions %j', async (first, second, versions) => {
    const group = await openGroup({ exclusive: first }, { exclusive: second })
    group.publish('first', '1')
    group.publish('second', '2')
    expect(await group.versions()).toEqual(versions)
  })

  test('replaces the rule that a proxy with credentials keeps its artifacts', async () => {
    const group = await openGroup({}, LOGIN)
    group.publish('second', '1.0')
    expect(await group.get(pathOf('1.0'))).toBe('second')
    group.publish('first', '1.99')
    expect(await group.versions()).toEqual(['1.0'])
    expect(await group.why(pathOf('1.99'))).toMatch(
      /org\.lib.*repo set second --exclusive <groupIds>$/,
    )
    group.change({ second: { exclusive: [] } })
    expect(await group.versions()).toEqual(['1.0', '1.99'])
    expect(await group.get(pathOf('1.99'))).toBe('first')
  })
})

const FAILURES = {
  'a connection error': { fault: 'no-answer' },
  'an interrupted download': { ...file('first'), fault: 'cut' },
  'a 408': { status: 408 },
  'a 500': { status: 500 },
  'a 501': { status: 501 },
  'a 429': { status: 429, headers: { 'Retry-After': '1800' } },
}

const DENIALS = {
  'a 401': { status: 401 },
  'a 403': { status: 403 },
  'a rate limit with status 403': { status: 403, headers: { 'Retry-After': '1800' } },
  'a 400': { status: 400 },
  'a wrong checksum': { ...file('other bytes'), body: 'first' },
}

/** `first` fails for every path of the versions 1 to 5, and `second` has them all. */
async function openFailingGroup(reply, first = {}) {
  const group = await openGroup(first)
  const versions = ['1', '2', '3', '4', '5']
  group.publish('second', ...versions)
  for (const path of [LIST, ...[...versions, '9'].map((it) => pathOf(it))]) {
    group.respond('first', path, reply)
  }
  const download = async () => {
    const responses = new Set()
    for (const version of versions) responses.add(await group.get(pathOf(version)))
    return [...responses].join()
  }
  return { ...group, download }
}

describe('a failing member', () => {
  test.each(Object.entries(FAILURES))('is skipped after %s', async (_, reply) => {
    const group = await openFailingGroup(reply)
    expect(await group.download()).toBe('second')
    expect(await group.versions()).toEqual(['1', '2', '3', '4', '5'])
    expect(await group.get(pathOf('9'))).toBe('unavailable')
    expect(await group.get(pathOf('1'), 'first')).toBe('unavailable')
    group.publish('first', '1')
    group.pass(120)
    expect(await group.get(pathOf('1'))).toBe('second')
  })

  test.each([
    ...Object.entries(DENIALS).map(([name, reply]) => [name, reply, {}]),
    ...Object.entries(FAILURES).map(([name, reply]) => [`${name} with credentials`, reply, LOGIN]),
  ])('ends the search after %s', async (_, reply, settings) => {
    const group = await openFailingGroup(reply, settings)
    expect(await group.download()).toMatch(/^(?:unavailable|withheld)$/)
    expect(await group.versions()).toMatch(/^(?:unavailable|withheld)$/)
    expect(group.requestsTo('second')).toEqual([])
  })

  test("does not replace the substitute's copy after a download through its own URL", async () => {
    const group = await openFailingGroup(FAILURES['a 500'])
    expect(await group.get(pathOf('1'))).toBe('second')
    group.publish('first', '1', '2')
    group.pass(120)
    for (const version of ['1', '2'])
      expect(await group.get(pathOf(version), 'first')).toBe('first')
    expect(await group.get(pathOf('2'), 'second')).toBe('second')
    const download = async () => [await group.get(pathOf('1')), await group.get(pathOf('2'))]
    expect(await download()).toEqual(['second', 'first'])
    group.pass(120)
    group.change({})
    expect(await download()).toEqual(['second', 'first'])
  })

  test('delays no request while it is paused and a later member has the file', async () => {
    const group = await openFailingGroup({ status: 429, headers: { 'Retry-After': '15' } })
    await group.get(pathOf('1'))
    group.sleptMs.length = 0
    expect(await group.get(pathOf('2'))).toBe('second')
    expect(await group.versions()).toHaveLength(5)
    expect(group.sleptMs).toEqual([])
    group.publish('first', '9')
    expect(await group.get(pathOf('9'))).toBe('first')
  })

  test('applies its min_age to the substitute, also after it has recovered', async () => {
    const group = await openFailingGroup(FAILURES['a 500'], { minAge: '7d' })
    group.pass(8 * 24 * 60)
    group.respond('second', pathOf('4'), file('second'))
    group.respond('second', pathOf('5'), file('second'))
    expect(await group.get(pathOf('1'))).toBe('second')
    expect(await group.get(pathOf('5'))).toBe('blocked')
    expect(await group.versions()).toEqual(['1', '2', '3'])
    group.respond('first', LIST, { status: 404 })
    group.change({})
    for (const version of ['4', '5']) {
      expect(await group.why(pathOf(version))).toContain("'first' serves only versions that")
    }
    expect(await group.versions()).toEqual(['1', '2', '3'])
    group.pass(8 * 24 * 60)
    expect(await group.get(pathOf('5'))).toBe('second')
  })

  test('contributes its cached version list, and without any list the request fails', async () => {
    const group = await openGroup()
    group.respond('first', LIST, { status: 503 })
    expect(await group.versions()).toBe('unavailable')
    group.pass(120)
    group.publish('first', '1')
    group.publish('second', '2')
    expect(await group.versions()).toEqual(['1', '2'])
    group.pass(120)
    group.respond('first', LIST, { status: 503 })
    group.publish('second', '2', '3')
    expect(await group.versions()).toEqual(['1', '2', '3'])
  })
})

describe.each(['-sources.jar', '-javadoc.jar', '.module'])('a missing %s', (ending) => {
  test.each([
    ['first', 'second', 503],
    ['first', 'second', 403],
    ['second', 'first', 503],
    ['second', 'first', 403],
  ])('of a version from %s stays 404 when %s responds %i', async (supplier, other, status) => {
    const group = await openGroup()
    group.publish(supplier, '1')
    expect(await group.get(pathOf('1'))).toBe(supplier)
    const paths = [pathOf('1', ending), pathOf('1', '.jar'), pathOf('2', ending)]
    for (const path of paths) group.respond(other, path, { status })
    expect(await group.get(paths[0])).toBe('not-found')
    expect(await group.get(paths[1])).toMatch(/^(?:unavailable|withheld)$/)
    expect(await group.get(paths[2])).toMatch(/^(?:unavailable|withheld)$/)
  })

  test("is unavailable when the version's own upstream fails", async () => {
    const group = await openGroup()
    group.publish('first', '1')
    await group.get(pathOf('1'))
    group.respond('first', pathOf('1', ending), { status: 503 })
    expect(await group.get(pathOf('1', ending))).toBe('unavailable')
  })
})
