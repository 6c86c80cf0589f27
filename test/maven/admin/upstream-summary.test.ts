import { expect, test } from 'vitest'
import { withExclusiveAdvice } from '../../../src/maven/admin/exclusive-advice.ts'
import { errorsFor, summariseUpstreams } from '../../../src/maven/admin/upstream-summary.ts'

const NOW_MS = 1_800_000_000_000

const OK = {
  ...{ name: 'central', url: 'https://repo.example/maven', state: 'ok', hits: 6, misses: 2 },
  ...{ requests: { taken: 2 }, stored: { files: 2, bytes: 20 }, errors: [] },
}

function blockedBy(reason: string, cause = 'unreachable') {
  const errors = [{ timeMs: NOW_MS - 1_000, reason, cause }]
  return { ...OK, state: 'blocked', waitMs: 9_000, hits: 0, requests: { failed: 3 }, errors }
}

test('an upstream whose latest request failed on one node is failing, although it is not paused', () => {
  const told = [
    { node: 'n1', remotes: [OK] },
    { node: 'n2', remotes: [{ ...OK, isFailing: true }] },
  ]
  const { remotes } = summariseUpstreams({ told, silent: [] }, NOW_MS)
  expect(remotes).toMatchObject([{ state: 'failing', on: ['n2'], isFailing: true }])
})

test('shows the worst state with the nodes that are in it, and sums what they have counted', () => {
  const told = [
    { node: 'n1', remotes: [OK] },
    { node: 'n2', remotes: [blockedBy('a.pom: connect ECONNREFUSED 192.0.2.1:80')] },
  ]
  const { remotes, silent } = summariseUpstreams({ told, silent: ['n3'] }, NOW_MS)
  expect(silent).toEqual(['n3'])
  expect(remotes).toMatchObject([
    {
      ...{ name: 'central', state: 'blocked', on: ['n2'], waitMs: 9_000 },
      ...{ hits: 6, misses: 4, hitRatio: 0.6, requests: { taken: 2, failed: 3 } },
      ...{ stored: { files: 2, bytes: 20 }, errors: [{ node: 'n2' }] },
      advice: expect.stringContaining('aether repo set central --url'),
    },
  ])
})

test('counts a node that tells something else among the silent ones', () => {
  const told = [{ node: 'n1', remotes: [{ name: 'central' }] }]
  expect(summariseUpstreams({ told, silent: [] }, NOW_MS)).toEqual({ remotes: [], silent: ['n1'] })
})

test.each([
  ['certificate', '--certificate-authority'],
  ['password', '--username'],
  ['denied', '--http-proxy'],
  ['dns', '--url'],
  ['tls', '--http-proxy'],
  ['not-tls', '--url'],
  ['slow', '--timeout-seconds'],
  ['slow-proxy', '--timeout-seconds'],
  ['timeout', '--timeout-seconds'],
  ['proxy', '--http-proxy'],
  ['other', '--offline'],
])('chooses the advice by the cause %s, and not by the words in a path', (cause, setting) => {
  const errors = [{ timeMs: NOW_MS, reason: 'org/acme/certificate/1/a.pom: it failed', cause }]
  const told = [{ node: 'n1', remotes: [{ ...OK, state: 'blocked', errors }] }]
  const [summary] = summariseUpstreams({ told, silent: [] }, NOW_MS).remotes
  expect(summary.advice).toContain(setting)
  expect(summary.errors).toMatchObject([{ cause }])
})

test.each([true, false])("reports another file's error only while it lasts: %s", (isFailing) => {
  const told = [{ node: 'n1', remotes: [{ ...blockedBy('private.pom: 401'), isFailing }] }]
  const errors = errorsFor({ told }, { artifact: 'g:a:1', asked: ['central'] }, false)
  expect(errors.map(({ repository }) => repository)).toEqual(isFailing ? ['central'] : [])
  expect(JSON.stringify(errors)).not.toContain('private')
})

test.each([
  [{}, 'blocked', '<groupIds>'],
  [{ proposedExclusive: ['com.vendor'] }, 'blocked', 'com.vendor'],
  [{}, 'ok', undefined],
  [{}, 'offline', undefined],
  [{ exclusive: [] }, 'blocked', undefined],
  [{ allow: ['com.vendor'] }, 'blocked', undefined],
  [{ name: 'central' }, 'blocked', undefined],
  [{ name: 'in-no-group' }, 'blocked', undefined],
])('a proxy with %j that is %s gets the proposal %s for exclusive', (settings, state, list) => {
  const proxy = { name: 'vendor', ...settings }
  const repositories = [proxy, { name: 'public', members: ['vendor', 'central'] }]
  const { advice } = withExclusiveAdvice({ ...OK, name: proxy.name, state }, repositories)
  expect(advice?.split(': aether repo set vendor --exclusive ')[1]).toBe(list)
})
