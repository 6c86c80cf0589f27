import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { startReceiver } from '../../../node/audit/receiver.ts'
import { blueprintOf, deploySlice, indexed, openTestNode, sliceWith } from '../osv/fixture.ts'
import { affected, LOG4J, LOG4SHELL, record } from '../osv/osv.ts'

const SHOP = 'com.acme:shop:1.1'
const YAML = record('X-yaml', 'MODERATE', [affected('org.y:yaml', 'introduced 0')])
const SOON = { timeout: 30_000 }

let node: Awaited<ReturnType<typeof openTestNode>>
let withoutAdvisories: object

const apply = (...flags) =>
  node.run('blueprint', 'apply', node.write('shop.toml', blueprintOf('shop', SHOP, 0)), ...flags)

beforeAll(async () => {
  node = await openTestNode()
  await deploySlice(node, 'releases', 'com.acme:shop:1.0', `${LOG4J}:2.14.1`)
  await deploySlice(node, 'releases', SHOP, `${LOG4J}:2.14.1`, 'org.y:yaml:1')
  await deploySlice(node, 'releases', 'org.other:tool:1', `${LOG4J}:2.11.0`, 'org.y:yaml:1')
  await deploySlice(node, 'snapshots', 'com.acme:next:2-SNAPSHOT', 'org.y:yaml:1')
  await indexed(node)
  withoutAdvisories = { check: await node.run('advisories', 'check', SHOP), apply: await apply() }
})

beforeEach(() => node.load(LOG4SHELL, YAML))

afterAll(() => node.close())

async function dismiss(advisory, artifact) {
  onTestFinished(() => node.json('advisories', 'undismiss', advisory, '--for', artifact))
  const terms = ['--reason', 'not reachable', '--until', '30d']
  await node.json('advisories', 'dismiss', advisory, '--for', artifact, ...terms)
}

const rowsOf = ({ stdout }) =>
  stdout
    .split('\n')
    .filter((line) => /^(critical|moderate) /.test(line))
    .map((line) => line.split(/ {2,}/).join(' | '))

test('without advisories a check fails, and apply says nothing', () => {
  expect(withoutAdvisories).toMatchObject({
    check: { exitCode: 1, stderr: expect.stringMatching(/nothing is checked.*advisories update/) },
    apply: { exitCode: 0, stderr: expect.not.stringMatching(/advisor/) },
  })
})

test('lists libraries worst first, with their upgrades and with what has them', async () => {
  const listed = await node.run('advisories', 'list', '--all')
  expect(rowsOf(listed)).toEqual([
    `critical | ${LOG4J} | 2.11.0 → 2.12.2; 2.14.1 → 2.15.0 | CVE-2021-44228 | shop.shop | 3 versions of com.acme:shop, org.other:tool`,
    'moderate | org.y:yaml | 1 (no fix is known) | X-yaml | shop.shop | 3 versions of com.acme:next, com.acme:shop and 1 more',
  ])
  expect(listed.stdout).toMatch(/2 advisories from all.zip, last checked/)
  expect(rowsOf(await node.run('advisories', 'list', '--running'))).toHaveLength(2)
  expect(rowsOf(await node.run('advisories', 'list', '--repository', 'snapshots'))).toHaveLength(1)
})

test('a reader sees only the findings and dismissals of what they may read', async () => {
  await dismiss('X-yaml', 'com.acme:shop')
  const { token } = await node.json('token', 'create', 'other', '--role', 'read', '--group', 'org')
  const run = (...args) => node.runAs(token, 'advisories', ...args)
  const [listed, dismissals] = [await run('list'), await run('dismissals')]
  expect(rowsOf(listed)).toHaveLength(2)
  expect(listed.stdout + dismissals.stdout).not.toMatch(/shop|acme/)
  expect((await run('check', SHOP)).stdout).toBe('')
})

test('check fails from the given severity on, for a stored version and for a local jar', async () => {
  const jar = node.write('app.jar', await sliceWith('com.acme:app:1', 'org.y:yaml:1'))
  const check = (target, ...flags) => node.run('advisories', 'check', target, ...flags)
  const failed = await check(SHOP, '--fail-on', 'high')
  expect(failed.stdout).toMatch(/critical +CVE-2021-44228 .* 2.15.0 +in shop.jar/)
  const others = [
    await check(SHOP),
    await check(jar, '--fail-on', 'high'),
    await check(jar, '--fail-on', 'high', '--allow-unchecked'),
    await check(jar, '--fail-on', 'moderate', '--allow-unchecked'),
    await check(jar, '--allow-unchecked'),
  ]
  expect([failed, ...others].map(({ exitCode }) => exitCode)).toEqual([1, 0, 1, 0, 1, 2])
  expect((await check('absent.jar')).stderr).toMatch(/no such file/)
  expect((await check('com.acme:shop')).exitCode).toBe(2)
})

test('a dismissal for one version leaves the others reported', async () => {
  await dismiss('CVE-2021-44228', SHOP)
  const check = (target) => node.run('advisories', 'check', target, '--fail-on', 'high')
  expect(await check(SHOP)).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(
      /Dismissed until .* not reachable\n1 finding \(and 1 dismissed\)/,
    ),
  })
  expect((await check('com.acme:shop:1.0')).exitCode).toBe(1)
  expect(rowsOf(await node.run('advisories', 'list', '--all'))).toContain(
    `critical | ${LOG4J} | 2.11.0 → 2.12.2; 2.14.1 → 2.15.0 | CVE-2021-44228 | 2 versions of com.acme:shop, org.other:tool`,
  )
})

test('apply and promote warn, and go on', async () => {
  const warning = `${SHOP} has 2 findings (1 critical, 1 moderate); the worst is CVE-2021-44228 in ${LOG4J}:2.14.1, fixed in 2.15.0.`
  await node.json('repo', 'add', 'approved', '--type', 'hosted')
  const promote = ['promote', SHOP, '--from', 'releases', '--to', 'approved', '--dry-run']
  for (const { exitCode, stderr } of [await apply(), await node.run(...promote)]) {
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining(warning)])
  }
})

test('a delete names the application that runs the version', async () => {
  expect(await node.run('delete', SHOP, '--repository', 'releases')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining(`${SHOP}: used by the application shop`),
  })
})

test('promote --fail-on stops a release, but not the repetition of a promotion', async () => {
  await node.json('repo', 'add', 'gated', '--type', 'hosted', '--no-public')
  const promote = (...flags) =>
    node.run('promote', SHOP, '--from', 'releases', '--to', 'gated', ...flags)
  expect(await promote('--fail-on', 'high')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/Nothing was promoted.*CVE-2021-44228/s),
  })
  onTestFinished(() => node.json('delete', SHOP, '--repository', 'gated', '--purge'))
  expect((await promote()).stdout).not.toContain('already')
  expect(await promote('--fail-on', 'high')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('is in gated already'),
  })
})

test("a slice in Gradle's notation is analysed as its version", async () => {
  await dismiss('CVE-2021-44228', SHOP)
  const file = node.write('other.toml', blueprintOf('other', `${SHOP}@jar`, 0))
  const { stderr } = await node.run('blueprint', 'apply', file, '--dry-run')
  expect(stderr).toContain(`${SHOP}@jar has 1 finding (1 moderate)`)
  expect(stderr).toContain(`aether advisories check ${SHOP}\n`)
})

test('a new advisory gives one message to the webhooks that ask for it, and a metric', async () => {
  const [all, limited, usual] = [
    await startReceiver(),
    await startReceiver(),
    await startReceiver(),
  ]
  const add = async (name, { url }, ...flags) => {
    onTestFinished(() => node.json('webhook', 'remove', name))
    return (await node.json('webhook', 'add', name, url, ...flags)).secret
  }
  const secret = await add('all', all, '--event', 'advisory')
  const ofOthers = await add('limited', limited, '--event', 'advisory', '--group', 'org.other')
  await add('usual', usual)
  const news = record('X-new', 'HIGH', [affected('org.y:yaml', 'introduced 0', 'fixed 2')])
  const elsewhere = record('X-unused', 'HIGH', [affected('org.unused:lib', 'introduced 0')])
  await node.load(LOG4SHELL, YAML, news, elsewhere)

  const hit = { component: 'org.y:yaml:1', fixedIn: '2' }
  await expect
    .poll(() => all.accepted(secret), SOON)
    .toMatchObject([
      {
        type: 'advisory.found',
        data: {
          advisory: { id: 'X-new', severity: 'high' },
          running: [{ blueprint: 'shop', artifact: SHOP, ...hit }],
          totalReleased: 2,
        },
      },
    ])
  await expect
    .poll(() => limited.accepted(ofOthers), SOON)
    .toMatchObject([
      { data: { running: [], released: [{ artifact: 'org.other:tool:1', ...hit }] } },
    ])
  const metrics = async () => (await node.send('GET', '/metrics')).text
  await expect.poll(metrics, SOON).toContain('aether_advisory_running_findings{severity="high"} 1')
  expect(await metrics()).toContain('aether_advisory_alerts_total{severity="high"} 1')
  expect([all.requests.length, usual.requests.length]).toEqual([1, 0])
})
