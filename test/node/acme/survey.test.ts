import { expect, test } from 'vitest'
import { DAY_MS, HOUR_MS } from '../../../src/base/duration.ts'
import { hostStatuses } from '../../../src/node/acme/host-status.ts'
import { LETS_ENCRYPT_DIRECTORY } from '../../../src/node/acme/lets-encrypt.ts'
import { loadNameRule } from '../../../src/node/acme/route-certificates.ts'
import { findObstacle, hostsToOrder } from '../../../src/node/acme/survey.ts'
import { acmeDirectoryOf } from '../../../src/node/services/router-settings.ts'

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
    isKnownByAll: true,
    nowMs: 0,
    ...changes,
  }
}

test("the authority is Let's Encrypt by default, and none without the setting", () => {
  expect(acmeDirectoryOf({ acme: true })).toBe(LETS_ENCRYPT_DIRECTORY)
  expect(acmeDirectoryOf({ acme: false, acmeDirectory: directory })).toBeUndefined()
  expect(acmeDirectoryOf({})).toBeUndefined()
})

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
  expect(findObstacle(survey({ nodes, hasAccount: false }))?.kind).toBe(first)
  expect(findObstacle(survey({ nodes, hasAccount: true }))?.kind).toBe(later)
})

test('a host is ordered unless every node has a file for it', () => {
  const files = { '*.shop.test': DAY_MS }
  const nodes = [node('n1', { files }), node('n2', { files })]
  expect(hostsToOrder(survey({ nodes: [nodes[0], node('n2')] }))).toEqual(['www.shop.test'])
  expect(hostsToOrder(survey({ nodes }))).toEqual([])
  expect(hostStatuses(survey({ nodes }))).toMatchObject([{ state: 'valid', source: 'file' }])
  expect(hostStatuses(survey({ nodes, nowMs: DAY_MS }))).toMatchObject([{ state: 'expired' }])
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
