import { expect, test } from 'vitest'
import { reasonsFor } from '../../../src/maven/diagnosis/reasons.ts'

const SOURCE = { artifact: 'g:a:2', through: 'public', asked: [], spared: [] }
const FOUND = { ...SOURCE, found: { repository: 'releases', publisher: 'ci', timeMs: 0 } }
const ASKED = { groupId: 'g', artifactId: 'a', status: 404, host: 'h', repository: 'public' }
const deletion = (name) => ({ name, by: 'ann', deletedMs: 0 })

function reasons(request, facts) {
  const empty = { source: SOURCE, deletions: [], files: [], versions: [] }
  return reasonsFor({ ...empty, ...facts, request: { ...ASKED, ...request } })
}

const firstReason = (request, facts) => reasons(request, facts)[0].text

test.each([
  ['public has no version of g:a', { deletions: [deletion('g:a:1')] }],
  ['public has g:a 3, 1, but no usable', { versions: [{ version: '3' }, { version: '1' }] }],
  ['ann deleted g:a:2.1', { deletions: [deletion('g:a:1'), deletion('g:a:2.1')] }],
  ['g:a:2 is blocked', { versions: [{ version: '2', blocked: { target: 'g:a:2' } }] }],
  ['It is in team', { files: [{ path: 'g/a/2/', repositories: ['team'] }] }],
  ['The server has g:a 2, but the build did not', { versions: [{ version: '2' }] }],
])('a range is explained by "%s"', (text, facts) => {
  expect(firstReason({ range: '[2,3)' }, facts)).toContain(text)
})

test.each([
  ['Maven did not ask', { tool: 'Maven', isCached: true }],
  ['--refresh-dependencies', { tool: 'Gradle' }],
  ['the log shows no request to this server', { repository: undefined, host: undefined }],
  ['asked h, at a URL that is not a repository', { repository: undefined }],
  ["asked h, which is not this server's address", { isOtherHost: true }],
  ['a proxy or gateway', { status: 403, quote: 'Forbidden' }],
  ['pluginManagement has credentials', { artifactId: 'g.gradle.plugin' }],
  ['answered 403: “Too new”', { status: 403, quote: 'Too new' }],
  ['ann deleted g/a/2/a-2.jar', { path: 'g/a/2/a-2.jar' }],
])('a version that exists is explained by "%s"', (text, request) => {
  const files = [{ path: 'g/a/2/a-2.pom', repositories: ['releases'] }]
  const facts = { source: FOUND, files, deletions: [deletion('g/a/2/a-2.jar')] }
  expect(firstReason({ version: '2', ...request }, facts)).toContain(text)
})

test.each([
  ['pom', 'give the dependency the type pom'],
  ['war', 'Its packaging is war'],
  ['jar', 'its publisher must deploy that'],
])('a missing jar with the packaging %s is explained by "%s"', (packaging, text) => {
  const facts = { source: FOUND, files: [{ path: 'g/a/2/a-2.pom' }], packaging }
  expect(firstReason({ version: '2', path: 'g/a/2/a-2.jar' }, facts)).toContain(text)
})

test('a removed build of a SNAPSHOT is not blamed on the token', () => {
  const pathOf = (build) => `g/a/2-SNAPSHOT/a-2-20260101.120000-${build}.jar`
  const facts = { source: FOUND, files: [{ path: pathOf(4) }] }
  const explain = (build) => firstReason({ version: '2-SNAPSHOT', path: pathOf(build) }, facts)
  expect(explain(3)).toContain('has no build 2-20260101.120000-3')
  expect(explain(4)).toContain('The server has')
})

const PARTIAL = { source: { ...SOURCE, hasHiddenMembers: true } }
const PROXIED = { ...SOURCE, asked: ['central'] }
const NARROW = { ...PROXIED, spared: [{ repository: 'partner', reason: 'not allowed' }] }
const versions = (...names) => ({ versions: names.map((version) => ({ version })) })
const namesake = (groupId, version) => ({ namesakes: [{ groupId, artifactId: 'a', version }] })

test.each([
  [/^g:a:2 is not in public[^.]*\.$/, {}, {}],
  [/^g:a:2 is not in public[^.]*\.$/, {}, namesake('org.other', '1')],
  [/^g:a:2 is not in public.*ask an administrator for a grant/, {}, PARTIAL],
  [/^ann deleted g:a:2/, {}, { ...PARTIAL, deletions: [deletion('g:a:2')] }],
  [/If it is a module of this build/, { isSibling: true }, {}],
  [/relativePath/, { isParent: true }, {}],
  [/The POM of g:lib:1 needs it/, { neededBy: 'g:lib:1' }, {}],
  [/the plugin's marker/, { artifactId: 'g.gradle.plugin' }, {}],
  [/other versions, such as 3, 1/, {}, versions('3', '1')],
  [/only 2-SNAPSHOT/, {}, versions('2-SNAPSHOT')],
  [/the release 2/, { version: '2-SNAPSHOT' }, versions('2')],
  [/did you mean util\?/, { artifactId: 'Util' }, { neighbours: [{ name: 'util' }] }],
  [/did you mean a\?/, { artifactId: 'a_2.13' }, { neighbours: [{ name: 'a' }] }],
  [/did you mean g.shop:a\?/, {}, namesake('g.shop', '1')],
  [/central answered "not found"/, {}, { source: PROXIED, lacking: ['central'] }],
  [/no record.*token/, {}, { source: PROXIED, lacking: [] }],
  [/did not ask/, { isCached: true }, { source: PROXIED, lacking: [] }],
  [/not \/repository\/public, which would query central/, {}, { inPublic: PROXIED }],
  [
    /partner supplied g:lib:1, but is not queried for this: not allowed/,
    {},
    { source: NARROW, dependent: { artifact: 'g:lib:1', found: { repository: 'partner' } } },
  ],
])('a missing version is explained by %s', (pattern, request, facts) => {
  expect(firstReason({ version: '2', ...request }, facts)).toMatch(pattern)
})

test.each([
  [404, false],
  [503, true],
])('for status %i, an outage is named: %s', (status, isNamed) => {
  const source = { ...SOURCE, errors: [{ repository: 'central', timeMs: 0, reason: 'down' }] }
  const all = reasons({ version: '2', status }, { source })
  expect(all.map(({ kind }) => kind)).toEqual([isNamed ? 'failed' : 'missing'])
})

test.each([
  [404, false],
  [403, false],
  [undefined, true],
])('for status %s, sharing a claim is offered: %s', (status, isOffered) => {
  const source = { ...SOURCE, spared: [{ repository: 'central', remedy: 'claim share' }] }
  const all = reasons({ version: '2', status, quote: 'Not available here' }, { source })
  expect(JSON.stringify(all).includes('claim share')).toBe(isOffered)
})

test.each([
  [/^ci already deployed a-2.jar/, { status: 409 }],
  [/^The server answered 409/, { status: 409, quote: 'Checksum does not match' }],
  [/^The server answered 507: “Disk full”\.$/, { status: 507, quote: 'Disk full' }],
])('a deploy is explained by %s', (pattern, request) => {
  const deployed = [{ name: 'a-2.jar', publisher: 'ci', timeMs: 0 }]
  expect(firstReason({ version: '2', isDeploy: true, ...request }, { deployed })).toMatch(pattern)
})
