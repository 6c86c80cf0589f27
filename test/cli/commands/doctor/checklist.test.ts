import { expect, test } from 'vitest'
import { err, ok } from '../../../../src/base/result.ts'
import { runChecklist } from '../../../../src/safeguards/doctor/checklist.ts'

const DAY_MS = 86_400_000
const NOW_MS = 100 * DAY_MS

const SOURCES = [
  'cluster',
  'diagnostics',
  'backup',
  'storage',
  'services',
  'blueprints',
  'tokens',
  'grants',
  'repositories',
  'jobs',
  'claims',
  'stoppedCopies',
  'upstreams',
  'certificates',
]

/** The findings of one check when the server has answered only `answers`. */
function findings(check: string, answers: object, url = 'http://repo'): string[] {
  const silence = SOURCES.map((name) => [name, err({ kind: 'refused', message: 'no quorum' })])
  const all = runChecklist({ ...Object.fromEntries(silence), ...answers, url, nowMs: NOW_MS })
  return all
    .filter((it) => check === '' || it.check === check)
    .map((it) => `${it.status}: ${it.summary}`)
}

function nodes(...all: object[]) {
  const named = all.map((node, at) => ({ node: `n${at + 1}`, openKeyFiles: [], ...node }))
  return { diagnostics: ok({ nodes: named, silent: [], oldS3Keys: [] }) }
}

test('nothing is good when nothing could be read', () => {
  expect(findings('', {}).filter((it) => !it.startsWith('not-checked'))).toEqual([])
})

test('judges the certificate of each node, and names equal ones together', () => {
  const ending = (days: number) => ({ certificateEndsMs: NOW_MS + days * DAY_MS })
  expect(findings('tls', nodes(ending(60), ending(3), ending(60), ending(-2), {}))).toEqual([
    'ok: n1, n3: the certificate expires in 60 d',
    'warning: n2: the certificate expires in 3 d',
    'problem: n4: the certificate expired 2 d ago',
    'problem: n5: no TLS, so tokens are sent unencrypted',
  ])
  expect(findings('tls', nodes({}), 'https://repo')).toEqual([
    'ok: n1: TLS terminates at the proxy https://repo',
  ])
})

test.each([
  [1, [], 'ok'],
  [3, [], 'problem'],
  [3, [{ everyMs: 7 * DAY_MS }], 'ok'],
  [1, [{ everyMs: DAY_MS / 4 }], 'problem'],
])('a backup of %i days ago with the schedules %j is %s', (days, schedules, status) => {
  const backup = ok({ lastMs: NOW_MS - days * DAY_MS, schedules, silent: [] })
  expect(findings('backup', { backup })).toEqual([
    expect.stringMatching(`^${status}: the last backup`),
  ])
})

test.each([
  [[], 'ok: every request needs a token'],
  [
    [{ subject: 'anonymous', action: 'read' }],
    'warning: grants allow these actions without a token: read',
  ],
  [
    [{ subject: 'anonymous', action: 'deploy' }],
    'problem: grants allow these actions without a token: deploy',
  ],
])('with the grants %j anonymous access is %s', (grants, finding) => {
  const answers = { ...nodes({ anonymous: 'none' }), grants: ok({ grants }) }
  expect(findings('anonymous-access', answers)).toEqual([finding])
})

test.each([
  [[{ name: 'reserve', role: 'admin' }], 'ok'],
  [[{ name: 'admin', role: 'admin' }], 'ok'],
  [
    [
      { name: 'reserve', role: 'admin' },
      { name: 'ci', role: 'deploy' },
    ],
    'warning',
  ],
])('the tokens %j without an end are %s, since one has to stay', (tokens, status) => {
  expect(findings('tokens', { tokens: ok({ tokens }) })).toEqual([
    expect.stringMatching(`^${status}: `),
  ])
})

test.each([
  ['healthy', 2, undefined, /^ok/],
  ['changing', 2, NOW_MS - 60_000, /^ok/],
  ['changing', 2, NOW_MS - 1_200_000, /^warning: shop has been rolling out for 20 minutes/],
  ['degraded', 1, undefined, /^warning: web of shop has 1 of 2 healthy instances/],
  ['failed', 2, undefined, /^warning: the rollout of shop has failed/],
])('judges a %s application with %i instances', (state, healthy, rolloutStartedMs, finding) => {
  const slices = [{ name: 'web', wanted: 2, healthy }]
  const blueprints = ok({ blueprints: [{ name: 'shop', state, slices, rolloutStartedMs }] })
  expect(findings('applications', { blueprints })).toEqual([expect.stringMatching(finding)])
})

test('a slice whose instances share one node gets a warning', () => {
  const soleNode = { node: 'n1', advice: 'aether blueprint restart shop web' }
  const slices = [{ name: 'web', healthy: 3, wanted: 3, soleNode }]
  const blueprints = ok({ blueprints: [{ name: 'shop', state: 'healthy', slices }] })
  expect(findings('applications', { blueprints })).toEqual([
    expect.stringMatching(/^warning: all instances of web of shop run on n1/),
  ])
})

test('the clock of a member that is down is not checked', () => {
  const members = [
    { id: 'n1', state: 'up' },
    { id: 'n2', state: 'up' },
    { id: 'n3', state: 'down' },
  ]
  const offsets = members.map(({ id }) => ({ node: id, aheadMs: 0 }))
  const cluster = ok({ members, hasQuorum: true, clocks: { isKnown: true, offsets } })
  expect(findings('clocks', { cluster })).toEqual([
    'ok: the clocks of n1, n2 agree',
    expect.stringMatching(/^not-checked: .*n3/),
  ])
})

test('a clock that differs is a problem, and one that is unknown is not checked', () => {
  const members = ['n1', 'n2', 'n3'].map((id) => ({ id }))
  const clusterWith = (aheadMs: number) => {
    const offsets = [
      { node: 'n1', aheadMs: 0 },
      { node: 'n2', aheadMs },
    ]
    return { cluster: ok({ members, hasQuorum: true, clocks: { isKnown: true, offsets } }) }
  }
  expect(findings('clocks', clusterWith(DAY_MS))).toEqual([
    expect.stringMatching(/^problem: .*n2 is 24 h ahead/),
  ])
  expect(findings('clocks', clusterWith(5))).toEqual([
    'ok: the clocks of n1, n2 agree',
    'not-checked: n3: down, slow or running an older version',
  ])
})

test('names a node that would found a second cluster, and a setting that differs', () => {
  const members = ['n1', 'n2'].map((id) => ({ id, address: `${id}:8090` }))
  const settingDifferences = [{ setting: 'offline', groups: [['n1'], ['n2']] }]
  const cluster = ok({ members, settingDifferences })
  const answers = { ...nodes({ foundsAlone: true }, { foundsAlone: false }), cluster }
  expect(findings('founding', answers)).toEqual([
    'problem: n1: this node would create a second cluster if started with an empty data directory',
  ])
  expect(findings('shared-settings', answers)).toEqual([
    'problem: offline differs: one value on n1, another on n2',
  ])
})

test('warns of a node that stalls', () => {
  const stalls = { count: 3, totalMs: 4_000, longestMs: 2_000 }
  const members = [
    { id: 'n1', state: 'up', vitals: { stalls } },
    { id: 'n2', state: 'up' },
  ]
  expect(findings('cpu', { cluster: ok({ members }) })).toEqual([
    'warning: n1 has stalled 3 times in the last minute, for up to 2.0 s',
  ])
})

test("reports a route's host without a certificate only if ACME is on", () => {
  const check = (isAutomatic, certificate) => {
    const certificates = [{ host: 'shop.test', ...certificate }]
    return findings('certificates', { certificates: ok({ isAutomatic, certificates }) })
  }
  const obstacle = { reason: 'no DNS record', next: '' }
  const failed = { obstacle, nextOrderMs: NOW_MS + 600_000 }
  const expiresMs = NOW_MS + DAY_MS / 4
  expect(check(false, { state: 'unmanaged', obstacle })).toEqual([])
  expect([
    ...check(true, { state: 'valid', expiresMs }),
    ...check(true, { state: 'missing', isOrdering: true }),
    ...check(true, { state: 'missing', ...failed }),
    ...check(true, { state: 'valid', expiresMs, ...failed }),
    ...check(true, { state: 'overdue', expiresMs, obstacle }),
  ]).toEqual([
    "ok: every route's host has a current certificate",
    'warning: shop.test has no certificate: being ordered',
    'problem: shop.test has no certificate: the order failed (retry in 10 min): no DNS record',
    'warning: the certificate of shop.test expires in 6 h: the order failed (retry in 10 min): no DNS record',
    'problem: the certificate of shop.test expires in 6 h, renewal overdue: no DNS record',
  ])
})
