import { expect, onTestFinished, test } from 'vitest'
import { formatTime } from '../../../src/maven/model/metadata/metadata.ts'
import { proxySettings } from '../../../src/maven/repositories/repository.ts'
import { file, openProxy } from './proxy-fixture.ts'

const METADATA = 'org/lib/lib/1-SNAPSHOT/maven-metadata.xml'
const KINDS = [
  ['', 'jar'],
  ['', 'pom'],
  ['', 'module'],
  ['sources', 'jar'],
  ['javadoc', 'jar'],
]

const timeOf = (build) => formatTime(Date.UTC(2023, 0, 1, 0, build))
const versionOf = (build) => `1-${timeOf(build).replace(/^\d{8}/, '$&.')}-${build}`

/** Lists every file and checksum of every build, as GitHub Packages does. */
function listOf(count, order = (builds) => builds) {
  const builds = order(Array.from({ length: count }, (_, at) => at + 1))
  const entries = builds.flatMap((build) => {
    const times = `<value>${versionOf(build)}</value><updated>${timeOf(build)}</updated>`
    return KINDS.flatMap(([classifier, extension]) =>
      ['', '.sha1', '.md5', '.sha256', '.sha512'].map(
        (sum) =>
          `<snapshotVersion><classifier>${classifier}</classifier><extension>${extension}${sum}</extension>${times}</snapshotVersion>`,
      ),
    )
  })
  return `<metadata><versioning><snapshotVersions>${entries.join('\r\n')}</snapshotVersions></versioning></metadata>`
}

async function open(reply) {
  const central = proxySettings({ url: 'https://upstream.example', versions: 'any' })
  const proxy = await openProxy({ central })
  onTestFinished(() => proxy.close())
  proxy.remotes.answer(METADATA, reply)
  return proxy
}

test.each([
  ['3,000 builds', 3_000, () => listOf(3_000)],
  ['the newest build first', 200, () => listOf(200, (builds) => builds.toReversed())],
  ['UTF-16', 200, () => Buffer.from(`\ufeff${listOf(200)}`, 'utf16le')],
])('a list with %s names the newest build that is not blocked', async (_, count, list) => {
  const proxy = await open(file(list()))
  expect((await proxy.get(METADATA)).match(/(?<=<value>)[^<]+/g)).toEqual(
    KINDS.map(() => versionOf(count)),
  )
  expect((await proxy.stored(METADATA)).length).toBeLessThan(20_000)
  proxy.blocks.use([
    { target: `org.lib:lib:${versionOf(count)}`, reason: 'bad', by: '', timeMs: 0 },
  ])
  expect(await proxy.get(METADATA)).toContain(`<buildNumber>${count - 1}<`)
})

test.each([
  ['no end', (list) => file(list.slice(0, -30))],
  ['a wrong checksum', (list) => ({ ...file('other'), body: list })],
  ['another root', (list) => file(list.replaceAll('metadata>', 'html>'))],
  ['a control character', (list) => file(list.replaceAll('sources', 'a\u0001'))],
  [
    'a declared entity',
    (list) => file(`<!DOCTYPE m [<!ENTITY e "x">]>${list.replace('jar', '&e;')}`),
  ],
  ['endless nesting', () => file(`<metadata>${'<a>'.repeat(100_000)}`)],
])('a long list with %s is rejected', async (_, replyOf) => {
  const proxy = await open(replyOf(listOf(80)))
  expect(await proxy.get(METADATA)).toBe('unavailable')
  expect(await proxy.stored(METADATA)).toBeUndefined()
})
