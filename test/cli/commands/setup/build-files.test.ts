import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseProperties } from '../../../../src/base/properties.ts'
import { withProperties } from '../../../../src/cli/commands/setup/gradle-properties.ts'
import { withMirror } from '../../../../src/cli/commands/setup/maven-mirrors.ts'
import { withProfile, withToken } from '../../../../src/cli/commands/setup/maven-settings.ts'
import { SettingsFile } from '../../../../src/cli/commands/setup/settings-file.ts'

const SERVER = {
  id: 'aether',
  baseUrl: 'https://repo.test',
  token: 'aether_new',
  deployIds: [],
  env: {},
}

function edit(text: string, server = SERVER) {
  const file = withToken(SettingsFile.parse(text).value, server.id, server.token)
  return withMirror(withProfile(file, server), server, []).text
}

test('a new settings.xml has the credentials and an active profile', () => {
  expect(edit('').replace(/>\s+</g, '><')).toMatch(
    /<servers><server><id>aether<\/id><username>token<\/username><password>aether_new<\/password><\/server><\/servers><profiles>.*repo.test\/repository\/public.*<activeProfile>aether</,
  )
  expect(edit('')).toMatch(/<id>aether-public<\/id>\s*<mirrorOf>aether</)
  expect(edit('', { ...SERVER, baseUrl: 'http://repo.test' })).toContain('<blocked>false</blocked>')
})

test('a second login changes nothing but the token', () => {
  const first = edit('', { ...SERVER, token: 'aether_old' })
  expect(edit(first)).toBe(first.replace('aether_old', 'aether_new'))
})

test('comments, other servers, line ends and bytes of any encoding stay', () => {
  const lines = [
    '\xef\xbb\xbf<?xml version="1.0" encoding="UTF-8"?>',
    '<settings>',
    '\t<!-- <servers><server><id>aether</id></server></servers> J\xc3\xbcrgen -->',
    '\t<servers>',
    '\t\t<server><id>other</id><password>a&amp;b</password></server>',
    '\t\t<server><id> aether </id><username/><password><![CDATA[old]]></password><configuration/></server>',
    '\t</servers>',
    '\t<profiles><profile><repositories><repository><url>https://repo.test/repository/public</url>',
    '\t</repository></repositories></profile></profiles>',
    '\t<mirrors><mirror><id>m</id><mirrorOf>*</mirrorOf><url>https://repo.test/repository/all</url></mirror></mirrors>',
    '</settings>',
  ]
  const before = lines.join('\r\n')
  const after = before
    .replace('<username/>', '<username>token</username>')
    .replace('<![CDATA[old]]>', 'aether_new')
  expect(edit(before)).toBe(after)
})

test.each([
  '<settings/>',
  '<settings><servers /></settings>',
  '<settings><profiles></profiles ></settings>',
])('%s gets one section of each kind', (text) => {
  const names = [...edit(text).matchAll(/<(servers|server|profiles|activeProfiles)\s*>/g)]
  expect(names.map(([, name]) => name).sort()).toEqual([
    'activeProfiles',
    'profiles',
    'server',
    'servers',
  ])
})

test.each(['<settings><servers></settings>', '<project/>', 'text', '<!-- only this -->'])(
  '%s is refused, and not replaced',
  (text) => {
    expect(SettingsFile.parse(text).ok).toBe(false)
  },
)

test('gradle.properties keeps its comments and gets each entry once', () => {
  const before =
    '# aetherPassword=example \\\naetherPassword : old\\\n  er\nlist=a,\\\n  aetherPassword=b'
  expect(withProperties(before, { aetherPassword: 'new' })).toBe(
    '# aetherPassword=example \\\nlist=a,\\\n  aetherPassword=b\naetherPassword=new\n',
  )
})

test('whatever gradle.properties has, the entry is read from it afterwards', async () => {
  const piece = fc.constantFrom('a', 'key', '=', ' ', '\\', '\n', '\r\n', '#', '\xfc')
  await fc.assert(
    fc.property(fc.array(piece), (pieces) => {
      const text = withProperties(pieces.join(''), { key: 'value' })
      expect(parseProperties(Buffer.from(text, 'latin1')).get('key')).toBe('value')
    }),
    { numRuns: 500 },
  )
})
