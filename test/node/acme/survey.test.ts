import { expect, test } from 'vitest'
import { DAY_MS, HOUR_MS } from '../../../src/base/duration.ts'
import { hostStatuses } from '../../../src/node/acme/host-status.ts'
import { LETS_ENCRYPT_DIRECTORY } from '../../../src/node/acme/lets-encrypt.ts'
import { loadNameRule } from '../../../src/node/acme/route-certificates.ts'
import { challengeTypesOf, findObstacle, hostsToOrder } from '../../../src/node/acme/survey.ts'

const directory = 'https://ca.test/dir'

function node(id, https = {}, isUp = true) {
  return { id, isUp, https: { acmeDirectory: directory, files: {}, challenges: [], ...https } }
}

const approved = (...hosts) => hosts.map((host) => ({ host, blueprints: [], isApproved: true }))

function survey(changes) {
  return {
    hosts: approved('www.shop.test'),
    nodes: [node('n1'), node('n2')],
    directory,
    acceptsName: () => true,
    records: new Map(),
    nowMs: 0,
    ...changes,
  }
}

const PUBLIC = ['example.com', 'shop.example.co.uk', 'example.github.io', 'example.xn--p1ai']
const PRIVATE = ['localhost', 'shop', 'a.internal', 'a.local', 'a.example', 'a.home.arpa', 'co.uk']

test.each([
  [LETS_ENCRYPT_DIRECTORY, PUBLIC],
  ['https://acme-staging-v02.api.letsencrypt.org/directory', PUBLIC],
  [directory, [...PUBLIC, ...PRIVATE]],
])('%s sees only %j', async (url, seen) => {
  const registered = { host: 'code.example.com', isApproved: false }
  const hosts = [...approved(...PUBLIC, ...PRIVATE, '192.0.2.1', '*.example.com'), registered]
  expect(hostsToOrder(survey({ hosts, acceptsName: await loadNameRule(url) }))).toEqual(seen)
})

test.each([
  ['is ready', node('n2'), undefined, undefined],
  ['lacks the setting', node('n2', { acmeDirectory: undefined }), 'settings', 'settings'],
  ['has another authority', node('n2', { acmeDirectory: 'https://b/' }), 'settings', 'settings'],
  ['has not reported', { id: 'n2', isUp: true }, 'no-router', 'no-router'],
  ['has no router', node('n2', { challenges: undefined }), 'no-router', undefined],
  ['is down', { id: 'n2', isUp: false }, 'no-router', undefined],
])('the first order and later ones, if a node %s', (_, other, first, later) => {
  const nodes = [node('n1'), other]
  expect(findObstacle('www.shop.test', survey({ nodes, hasAccount: false }))?.kind).toBe(first)
  expect(findObstacle('www.shop.test', survey({ nodes, hasAccount: true }))?.kind).toBe(later)
})

test('a host is ordered unless every node has a file for it', () => {
  const files = { '*.shop.test': DAY_MS }
  const nodes = [node('n1', { files }), node('n2', { files })]
  expect(hostsToOrder(survey({ nodes: [nodes[0], node('n2')] }))).toEqual(['www.shop.test'])
  expect(hostsToOrder(survey({ nodes }))).toEqual([])
  expect(hostStatuses(survey({ nodes }))).toMatchObject([{ state: 'valid', source: 'file' }])
})

test('an expired file gives way to an order, and is reported where there is none', () => {
  const files = { '*.shop.test': DAY_MS }
  const expired = survey({ nodes: [node('n1', { files })], nowMs: DAY_MS })
  expect(hostsToOrder(expired)).toEqual(['www.shop.test'])
  expect(hostStatuses(expired)).toMatchObject([{ state: 'missing', nextOrderMs: DAY_MS }])
  const nodes = [node('n1', { files, acmeDirectory: undefined })]
  const off = { ...expired, nodes, directory: undefined }
  expect(hostStatuses(off)).toMatchObject([{ state: 'expired', source: 'file' }])
})

const url = 'https://repo.test'
const repository = { url, host: 'repo.test', aliases: [], hasDefaultPort: true }

/** A node with `auto_https`, and without a router. */
function repositoryNode(id, changes = {}, https = {}) {
  const own = { url, acmeDirectory: directory, challenges: [], ...changes }
  return node(id, { acmeDirectory: undefined, challenges: undefined, repository: own, ...https })
}

function repositorySurvey(changes = {}) {
  const [hosts, nodes] = [approved('repo.test', 'www.shop.test'), [repositoryNode('n1')]]
  return survey({ hosts, nodes, repository, isRepositoryOnly: true, ...changes })
}

test("auto_https orders for the repository alone, even if the router has its host's file", () => {
  const nodes = [repositoryNode('n1', {}, { files: { '*.test': DAY_MS } })]
  expect(hostsToOrder(repositorySurvey({ nodes }))).toEqual(['repo.test'])
  expect(hostStatuses(repositorySurvey({ nodes }))).toMatchObject([
    { isRepository: true, state: 'missing' },
    { state: 'unmanaged', obstacle: { kind: 'off' } },
  ])
})

test("a repository whose name Let's Encrypt must not see counts as missing, for the alert", () => {
  const [status] = hostStatuses(repositorySurvey({ acceptsName: () => false }))
  expect(status).toMatchObject({ state: 'missing', obstacle: { kind: 'private-name' } })
})

test.each([
  ['is ready', repositoryNode('n2'), undefined, undefined],
  ['lacks the setting', node('n2'), 'settings', 'settings'],
  ['has another URL', repositoryNode('n2', { url: `${url}:8443` }), 'settings', 'settings'],
  ['has another authority', repositoryNode('n2', { acmeDirectory: url }), 'settings', 'settings'],
  ['has not reported', { id: 'n2', isUp: true }, 'settings', 'settings'],
  ['is down', { id: 'n2', isUp: false }, 'settings', undefined],
])("the repository's first order and its renewals, if a node %s", (_, other, first, later) => {
  const nodes = [repositoryNode('n1'), other]
  const records = new Map([['repo.test', { certificate: {} }]])
  expect(findObstacle('repo.test', repositorySurvey({ nodes }))?.kind).toBe(first)
  expect(findObstacle('repo.test', repositorySurvey({ nodes, records }))?.kind).toBe(later)
})

const withAlias = { ...repository, aliases: ['nexus.test'] }

test('a name in hosts is ordered like that of public_url', () => {
  const changes = { hosts: approved('repo.test', 'nexus.test'), repository: withAlias }
  const current = repositorySurvey(changes)
  expect(hostsToOrder(current)).toEqual(['repo.test', 'nexus.test'])
  expect(findObstacle('nexus.test', current)).toBeUndefined()
  expect(challengeTypesOf('nexus.test', current)).toEqual(['tls-alpn-01'])
})

test('a name in hosts that the authority must not see is listed, but raises no alert', () => {
  const changes = { hosts: approved('nexus.test'), repository: withAlias, acceptsName: () => false }
  expect(hostStatuses(repositorySurvey(changes))).toMatchObject([
    { isRepository: true, state: 'unmanaged', obstacle: { kind: 'private-name' } },
  ])
})

test("an application's host that is also in hosts is still validated by the router", () => {
  const hosts = [{ host: 'nexus.test', blueprints: ['shop'], isApproved: true }]
  const nodes = [repositoryNode('n1', {}, { challenges: [] })]
  const routed = repositorySurvey({ hosts, nodes, repository: withAlias })
  expect(challengeTypesOf('nexus.test', routed)).toEqual(['http-01'])
})

test('the repository needs a router only on another port than 443', () => {
  expect(challengeTypesOf('repo.test', repositorySurvey())).toEqual(['tls-alpn-01'])
  const other = repositorySurvey({ repository: { ...repository, hasDefaultPort: false } })
  expect(challengeTypesOf('repo.test', other)).toEqual(['http-01'])
  expect(findObstacle('repo.test', other).kind).toBe('no-router')
  const nodes = [repositoryNode('n1', {}, { challenges: [] })]
  expect(findObstacle('repo.test', { ...other, nodes })).toBeUndefined()
})

test.each([
  [17, 'valid'],
  [18, 'overdue'],
  [24, 'expired'],
])('after %i hours, a certificate of one day is %s', (hours, state) => {
  const certificate = { directory, receivedMs: 0, untilMs: DAY_MS }
  const records = new Map([['www.shop.test', { certificate }]])
  expect(hostStatuses(survey({ records, nowMs: hours * HOUR_MS }))).toMatchObject([{ state }])
})
