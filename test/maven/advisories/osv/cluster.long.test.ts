import { readFileSync, writeFileSync } from 'node:fs'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { Publisher } from '../../../cli/commands/mirror/sides.ts'
import { aether } from '../../../cli/fixture.ts'
import { startReceiver } from '../../../node/audit/receiver.ts'
import { startServer, temporaryDirectory } from '../../../support/fixture/server.ts'
import { NODES, sharedCluster } from '../../../support/fixture/shared-cluster.ts'
import { blueprintOf, clientOf, deploySlice, fileOf, indexed } from './fixture.ts'
import { affected, exportOf, LOG4J, LOG4SHELL, record } from './osv.ts'

const cluster = await sharedCluster()
const central = await Publisher.start()
afterAll(() => central.upstream.close())

const OLD = `${LOG4J}:2.14.1`
const SOON = { timeout: 60_000 }
const UNUSED = record('X-unused', 'LOW', [affected('org.unused:lib', 'introduced 0')])

function clients() {
  const token = Object.values(cluster.credentials).join().replace('Bearer ', '')
  return NODES.map((id) => clientOf(() => cluster.node(id).origin, token))
}

async function singleNode(options = {}) {
  const server = await startServer(options)
  onTestFinished(() => server.stop())
  return { ...clientOf(() => server.url, server.token), url: server.url }
}

test('all nodes refuse, also while one starts, and all keep to a dismissal', async () => {
  const [n1, n2, n3] = clients()
  central.artifact(OLD)
  central.upstream.answer('all.zip', { body: await exportOf([LOG4SHELL]) })
  await n1.json('repo', 'add', 'central', '--url', central.upstream.url)
  const statusOn = async (node) => (await node.send('GET', fileOf('public', OLD))).status
  const everywhere = () => Promise.all([n1, n2, n3].map(statusOn))
  await expect.poll(everywhere, SOON).toEqual([200, 200, 200])
  await n2.json('advisories', 'update', `${central.upstream.url}/all.zip`, '--force')
  const preview = await n3.json('repo', 'set', 'central', '--refuse', 'critical', '--dry-run')
  expect(preview).toMatchObject({ totalVersions: 1, users: ['admin'] })
  await n3.json('repo', 'set', 'central', '--refuse', 'critical')
  await expect.poll(everywhere, SOON).toEqual([403, 403, 403])

  await cluster.node('n2').kill()
  cluster.node('n2').launch()
  const seen = new Set()
  const ask = async () => seen.add(await statusOn(n2).catch(() => 'down')).has(403)
  await expect.poll(ask, { ...SOON, interval: 5 }).toBe(true)
  expect([...seen]).not.toContain(200)

  const terms = ['--for', OLD, '--reason', 'until the fix is out', '--until', '1d']
  await n1.json('advisories', 'dismiss', 'CVE-2021-44228', ...terms)
  await expect.poll(everywhere, SOON).toEqual([200, 200, 200])
  await n3.json('advisories', 'undismiss', 'CVE-2021-44228', '--for', OLD)
  await expect.poll(everywhere, SOON).toEqual([403, 403, 403])
})

test('a new advisory for running instances is announced once, and every node shows it', async () => {
  const [n1, n2, n3] = clients()
  await n1.load(UNUSED)
  await deploySlice(n1, 'releases', 'com.acme:shop:1', OLD)
  await n2.json(
    'blueprint',
    'apply',
    n2.write('shop.toml', blueprintOf('shop', 'com.acme:shop:1', 2)),
  )
  onTestFinished(() => n1.run('blueprint', 'delete', 'shop'))
  await indexed(n3)
  const receiver = await startReceiver()
  const { secret } = await n1.json(
    'webhook',
    'add',
    'security',
    receiver.url,
    '--event',
    'advisory',
  )
  await n3.load(UNUSED, LOG4SHELL)

  await expect
    .poll(() => receiver.accepted(secret), SOON)
    .toMatchObject([
      { data: { running: [{ blueprint: 'shop', component: OLD }], totalReleased: 1 } },
    ])
  let alerts = 0
  for (const node of [n1, n2, n3]) {
    const metrics = async () => (await node.send('GET', '/metrics')).text
    await expect.poll(metrics, SOON).toContain('running_findings{severity="critical"} 1')
    alerts += Number(/alerts_total\{severity="critical"\} (\d+)/.exec(await metrics())[1])
    const { findings } = await node.json('advisories', 'list')
    expect(findings).toMatchObject([
      { running: ['shop.shop'], totalVersions: 1, fixedIn: '2.15.0' },
    ])
  }
  expect([alerts, receiver.requests.length]).toEqual([1, 1])
})

test('a backup has the advisories and the dismissals', async () => {
  const [n1] = clients()
  await n1.load(LOG4SHELL)
  const terms = ['--for', 'com.acme:saved', '--reason', 'no JNDI', '--until', '1y']
  await n1.json('advisories', 'dismiss', 'CVE-2021-44228', ...terms)
  const [home, directory] = [temporaryDirectory(), temporaryDirectory()]
  const next = await singleNode()
  for (const [url, token, command] of [
    [cluster.node('n1').origin, n1.token, 'create'],
    [next.url, next.token, 'restore'],
  ]) {
    const env = { AETHER_SERVER: url, AETHER_TOKEN: token, HOME: home }
    const ran = await aether(['backup', command, directory], { env })
    expect(ran.exitCode, ran.stderr).toBe(0)
  }
  const restored = clientOf(() => next.url, n1.token)
  for (const command of ['status', 'dismissals']) {
    expect(await restored.json('advisories', command)).toEqual(await n1.json('advisories', command))
  }
  const shown = await restored.send(
    'GET',
    '/api/v1/services/artifact-repo/advisory?name=CVE-2021-44228',
  )
  expect(shown.text).toContain('Remote code injection')
})

test('a site gets the advisories in a signed part, which older programs refuse by name', async () => {
  const [n1, n2, n3] = clients()
  const begun = await n1.send('POST', '/api/v1/mirror/recordings', JSON.stringify({ site: 'a' }))
  await deploySlice(n1, 'releases', 'com.acme:carried:1')
  await n1.send(
    'GET',
    fileOf('public', 'com.acme:carried:1'),
    undefined,
    JSON.parse(begun.text).token,
  )
  const exported = async (node, ...flags) => {
    const { parts } = await node.json(
      'mirror',
      'export',
      '--for',
      'a',
      '-o',
      temporaryDirectory(),
      ...flags,
    )
    return parts.map(({ path }) => path)
  }
  await n1.load({ ...LOG4SHELL, modified: '2024-01-01T00:00:00Z' })
  const [files, older] = await exported(n2)
  expect(await exported(n3)).toEqual([])
  await n1.load(LOG4SHELL, UNUSED)
  expect(await exported(n3, '--no-advisories')).toEqual([])
  const [newer] = await exported(n3)
  expect(readFileSync(newer, 'latin1')).toMatch(/NOTICE.txt.*GitHub Advisory Database.*CC BY 4.0/s)
  expect((await n1.run('mirror', 'verify', newer)).stdout).toMatch(
    /2 advisories, unchanged, signed/,
  )

  const site = await singleNode()
  const { publicKey } = await n1.json('mirror', 'key')
  expect((await site.run('mirror', 'import', newer)).stderr).toContain(
    `aether mirror trust ${publicKey}`,
  )
  await site.json('mirror', 'trust', publicKey)
  const changed = readFileSync(newer)
  changed[changed.indexOf('X-unused.json') + 20] ^= 1
  writeFileSync(`${newer}.changed`, changed)
  expect((await site.run('mirror', 'import', `${newer}.changed`)).stderr).toMatch(/damaged/)
  expect((await site.run('mirror', 'verify', `${newer}.changed`)).stderr).toMatch(/has changed/)
  const { parts } = await site.json('mirror', 'import', files, newer, older, newer)
  expect(parts.map(({ advisories }) => advisories)).toEqual([
    undefined,
    'lacking',
    'outdated',
    'present',
  ])
  const { advisories: outside } = await n1.json('advisories', 'status')
  expect((await site.json('advisories', 'status')).advisories).toMatchObject({
    records: 2,
    source: expect.stringMatching(/bundle.* a$/),
    checkedMs: outside.checkedMs,
    attribution: outside.attribution,
  })
})
