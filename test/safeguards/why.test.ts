import { expect, test } from 'vitest'
import { reasonsFor } from '../../src/safeguards/why.ts'

const SOURCE = { artifact: 'g:a:2', through: 'public', asked: [], spared: [] }
const FOUND = { ...SOURCE, found: { repository: 'releases', publisher: 'ci', timeMs: 0 } }
const ASKED = { groupId: 'g', artifactId: 'a', status: 404, host: 'h', repository: 'public' }
const deletion = (name) => ({ name, by: 'ann', deletedMs: 0 })

function firstReason(request, facts) {
  const empty = { source: SOURCE, deletions: [], files: [], neighbours: [], versions: [] }
  return reasonsFor({ ...empty, ...facts, request: { ...ASKED, ...request } })[0].text
}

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
  ['Maven did not ask', { tool: 'Maven', fault: 'cached' }],
  ['--refresh-dependencies', { tool: 'Gradle' }],
  ['the log shows no request to it', { repository: undefined }],
  ['answered 403: “Too new”', { status: 403, quote: 'Too new' }],
  ['ann deleted g/a/2/a-2.jar', { path: 'g/a/2/a-2.jar' }],
])('a version that exists is explained by "%s"', (text, request) => {
  const files = [{ path: 'g/a/2/a-2.pom', repositories: ['releases'] }]
  const facts = { source: FOUND, files, deletions: [deletion('g/a/2/a-2.jar')] }
  expect(firstReason({ version: '2', ...request }, facts)).toContain(text)
})

const PARTIAL = { source: { ...SOURCE, hasHiddenMembers: true } }

test.each([
  [/^g:a:2 is not in public[^.]*\.$/, {}, {}],
  [/^g:a:2 is not in public.*ask an administrator for a grant/, {}, PARTIAL],
  [/^ann deleted g:a:2/, {}, { ...PARTIAL, deletions: [deletion('g:a:2')] }],
  [/probably a module of the same build/, { isSibling: true }, {}],
  [/only on an upstream that is not/, {}, { source: { ...SOURCE, asked: ['c'], spared: [{}] } }],
  [/the plugin's marker/, { artifactId: 'g.gradle.plugin' }, {}],
])('a missing version is explained by %s', (pattern, request, facts) => {
  expect(firstReason({ version: '2', ...request }, facts)).toMatch(pattern)
})

test.each([
  [404, 0],
  [503, 1],
])('for status %i, %i outages are named', (status, count) => {
  const source = { ...SOURCE, errors: [{ repository: 'central', timeMs: 0, reason: 'down' }] }
  const request = { ...ASKED, version: '2', status }
  const reasons = reasonsFor({
    source,
    deletions: [],
    files: [],
    neighbours: [],
    versions: [],
    request,
  })
  expect(reasons.filter(({ kind }) => kind === 'failed')).toHaveLength(count)
})

test.each([
  ['json-util', false],
  ['driver', true],
])('beside json-utils, %s gets a remedy that shares the claim: %s', (artifactId, isOffered) => {
  const source = { ...SOURCE, spared: [{ repository: 'central', remedy: 'claim share' }] }
  const facts = {
    source,
    deletions: [],
    files: [],
    neighbours: [{ name: 'json-utils' }],
    versions: [],
  }
  const [first, skipped] = reasonsFor({ ...facts, request: { ...ASKED, artifactId, version: '2' } })
  expect(first.text.includes('did you mean json-utils?')).toBe(!isOffered)
  expect(skipped.remedy !== undefined).toBe(isOffered)
})
