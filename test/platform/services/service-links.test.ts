import { expect, test } from 'vitest'
import { describeWeakness } from '../../../src/api-types/cluster-strength.ts'
import { ok } from '../../../src/base/result.ts'
import { SERVICE_OWNER } from '../../../src/platform/agent/workloads.ts'
import { ServiceLinks } from '../../../src/platform/services/service-links.ts'
import { checkLinkEncryption, checkLinks } from '../../../src/safeguards/doctor/link-checks.ts'
import { describeLinks } from '../../../src/safeguards/doctor/links.ts'

const NODES = ['a', 'b', 'c']
const OLD = { descriptor: { subscribe: ['tls'] } }
const NEW = { descriptor: { subscribe: ['tls'], links: { effect: 'its caches fail' } } }
const PROCESS = { blueprint: SERVICE_OWNER, slice: 'caching', state: 'healthy' }

function clusterWith(record: object) {
  const vitals = { isReady: true, missingChunks: 0, hasAllChunks: true }
  const health = { state: 'up', isConnected: true, behindSlots: 0, replicasBehind: 0, vitals }
  const members = NODES.map((id) => ({ id, ...health }))
  const reports = NODES.map((node) => {
    const links = NODES.filter((it) => it !== node).map((it) => ({ node: it }))
    const services = { caching: { address: `${node}.test:18080`, links } }
    return { node, instances: [PROCESS], host: { services } }
  })
  const facts = { record, members, reports, hasCertificates: false }
  const links = new ServiceLinks(
    Object.fromEntries(Object.keys(facts).map((name) => [name, () => facts[name]])),
  )
  const status = () => ({
    members,
    hasQuorum: true,
    partitions: { underReplicated: 0 },
    links: links.list('caching'),
  })
  const doctor = () =>
    [checkLinks, checkLinkEncryption].flatMap((check) => check({ cluster: ok(status()) }))
  return { facts, status, doctor, older: () => links.olderNodes('caching') }
}

test('the clear form is allowed from before an old version starts until it has ended', () => {
  const { facts, older } = clusterWith({ current: NEW })
  expect(older()).toEqual([])
  facts.record = { current: NEW, next: { ...OLD, nodes: ['a'], trying: 'b' } }
  expect(older()).toEqual(['a', 'b'])
  facts.record = { current: NEW }
  for (const { instances } of facts.reports.slice(1)) instances.push(PROCESS)
  expect(older()).toEqual(['b'])
  facts.reports[1].instances.pop()
  expect(older()).toEqual([])
})

test('links of an old version are named as clear and unchecked, unless certificates encrypt them', () => {
  const { facts, status, doctor } = clusterWith({
    current: OLD,
    next: { ...NEW, nodes: ['a', 'b'] },
  })
  expect(describeLinks(status())).toEqual([
    expect.stringMatching(/caching UNENCRYPTED between a and c, b and c;.*infra upgrade caching$/),
  ])
  expect(doctor().map(({ status }) => status)).toEqual(['not-checked', 'warning'])
  facts.hasCertificates = true
  facts.record = { current: OLD }
  expect(describeLinks(status())).toEqual(['links: 0 up, 6 not checked, all encrypted'])
})

test('a link through a third node stays failing, but nothing fails by it', () => {
  const { facts, status } = clusterWith({ current: NEW })
  const [report] = facts.reports[0].host.services.caching.links
  Object.assign(report, { failure: 'it is not responding', through: 'c' })
  expect(status().links[0]).toMatchObject({ to: 'b', state: 'failing', through: 'c' })
  expect(describeLinks(status())).toEqual([
    expect.stringMatching(/FAILING.* \(it is not responding\), so its traffic goes through c$/),
  ])
})

test('a failing link is named with its hosts, its port and what fails by it', () => {
  const { facts, status, doctor } = clusterWith({ current: NEW })
  expect(describeLinks(status())).toEqual(['links: 6 up, all encrypted'])
  expect(describeWeakness(status())).toBeUndefined()
  facts.reports[0].host.services.caching.links[0].failure = 'it is not responding'
  const link = 'caching on a cannot reach b at b.test:18080'
  const summary = `${link} (it is not responding): its caches fail`
  expect(describeLinks(status())).toEqual([`links: FAILING, ${summary}`])
  expect(describeWeakness(status())).toBe(link)
  expect(doctor()[0]).toMatchObject({ status: 'problem', summary })

  // With a cut link the nodes do not reach each other either, and the report of b is old.
  Object.assign(facts.members[1], { state: 'suspected', isConnected: false })
  expect(describeLinks(status())).toEqual([`links: FAILING, ${summary}`])
  expect(status().links.filter(({ state }) => state === 'unchecked')).toHaveLength(2)
  facts.members[1].state = 'down'
  expect(describeLinks(status())).toEqual(['links: 2 up, all encrypted'])
})
