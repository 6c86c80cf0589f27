import { expect, onTestFinished, test } from 'vitest'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import { HttpRemotes } from '../../../src/outbound/remotes/remotes.ts'
import { file, metadataOf, openProxy } from './proxy-fixture.ts'

const LIST = 'org/lib/lib/maven-metadata.xml'
const OTHER = 'org/other/lib/1/lib-1.pom'
const CENTRAL = 'https://upstream.example/maven2'

const pathOf = (version) => `org/lib/lib/${version}/lib-${version}.pom`

/** A group in which `name` precedes Central, and has supplied version 1 of the library. */
async function openGroup({ name = 'old', url = 'https://old.internal', ...settings } = {}) {
  const group = await openProxy({
    [name]: proxySettings({ url, ...settings }),
    public: { type: 'group', members: [name, 'central'] },
  })
  onTestFinished(() => group.close())
  for (const [upstream, text, versions] of [
    [url, 'own', ['1', '2']],
    [CENTRAL, 'central', ['2', '3', '99']],
  ]) {
    for (const each of versions) group.remotes.answer(`${upstream}/${pathOf(each)}`, file(text))
    group.remotes.answer(`${upstream}/${LIST}`, metadataOf(...versions))
  }
  group.remotes.answer(`${CENTRAL}/${OTHER}`, file('central'))
  const fail = () => {
    for (const path of [pathOf(2), LIST, OTHER]) {
      group.remotes.answer(`${url}/${path}`, { status: 503 })
    }
  }
  return { ...group, fail }
}

test('an in-house upstream keeps its artifact, and its outage fails nothing else', async () => {
  const group = await openGroup()
  expect(await group.get(pathOf(1))).toBe('own')
  expect(await group.why(pathOf(99))).toMatch(/'old', which has a private address.*--exclusive/)
  expect(await group.get(LIST)).not.toContain('99')
  group.fail()
  expect(await group.get(pathOf(2))).toBe('unavailable')
  expect(group.remotes.requests.filter(({ url }) => url === CENTRAL)).toEqual([])
  expect(await group.get(OTHER)).toBe('central')
})

test('it is not skipped even for an upstream that has supplied the artifact too', async () => {
  const group = await openGroup()
  expect([await group.get(pathOf(3)), await group.get(pathOf(1))]).toEqual(['central', 'own'])
  group.fail()
  expect(await group.get(LIST)).toBe('unavailable')
  // The later requests find the upstream paused.
  for (let attempt = 0; attempt < 4; attempt++) {
    expect(await group.get(pathOf(2))).toBe('unavailable')
  }
})

test.each([{ exclusive: [] }, { name: 'central-mirror' }, { url: 'https://public.example' }])(
  'with %j, other upstreams add versions and stand in',
  async (settings) => {
    const group = await openGroup(settings)
    expect(await group.get(pathOf(1))).toBe('own')
    expect(await group.get(LIST)).toContain('99')
    group.fail()
    expect(await group.get(pathOf(2))).toBe('central')
  },
)

test.each([
  ['http://10.1.2.3/maven', true],
  ['http://[fd00::1]/maven', true],
  ['http://localhost:8081', true],
  ['https://203.0.113.7', false],
])('the address of %s is private: %s', async (url, isInternal) => {
  expect(await new HttpRemotes('1', {}).isInternal({ url })).toBe(isInternal)
})
