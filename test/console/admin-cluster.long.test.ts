/** Real nodes in a browser: their figures, a lost node, and a node that joins and leaves. */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { Actor } from '../node/access/fixture.ts'
import { moduleJarOf } from '../support/fixture/jar.ts'
import { Arena } from '../system/nemesis/arena.ts'
import { follow, press, rows, submit } from './admin-fixture.ts'
import { checkPage, mention, openConsole, see, seeAlert } from './fixture.ts'

let arena: Arena

function adminAt(id: string): Actor {
  const token = arena.cluster.credentials.Authorization.replace('Bearer ', '')
  return new Actor(arena.node(id).origin, token)
}

function openCluster() {
  const { url, token } = adminAt('n1')
  // While a node is lost or moves, some answers are not to be had.
  return openConsole(url, '/cluster', { token, refusals: [503] })
}

async function runShop(admin: Actor, instances: number): Promise<void> {
  writeFileSync(
    join(admin.home, 'web.jar'),
    await moduleJarOf('export default () => new Response()'),
  )
  writeFileSync(
    join(admin.home, 'shop.toml'),
    `[blueprint]\nname = "shop"\nmin_healthy_time = 0\n[slices]\n"com.acme:web:1" = ${instances}`,
  )
  await admin.ok('deploy web.jar --group com.acme --artifact web --version 1')
  await admin.ok('blueprint apply shop.toml')
}

describe('three nodes', () => {
  beforeAll(async () => {
    arena = await Arena.open({ seed: 1, founders: ['n1', 'n2', 'n3'] })
  })
  beforeEach(() => arena.start())
  afterAll(() => arena.close())

  test('any node has the requests of all nodes, and shows when one is lost', async () => {
    const counts = async () => {
      const { nodes, silent } = JSON.parse(
        (await adminAt('n1').get('/api/v1/cluster/requests')).text,
      )
      const sumOf = ({ node, steps }) => [node, steps.reduce((sum, it) => sum + it.requests, 0)]
      return { ...Object.fromEntries(nodes.map(sumOf)), silent }
    }
    await arena.until('n1', ({ members }) => members.every(({ state }) => state === 'up'))
    const before = await counts()
    await adminAt('n2').get('/health/ready')
    for (let version = 0; version < 20; version++)
      await adminAt('n3').deploy(`com.acme:app:${version}`)
    expect(await counts()).toMatchObject({ n2: before.n2, n3: before.n3 + 20, silent: [] })

    const page = await openCluster()
    await see(page, '3 of 3')
    await see(page, 'healthy')
    await page.locator('.legend').getByText('n3').first().waitFor()
    await page.getByText(/^\d+ jobs\b/).click()
    await rows(page, 'Background jobs', 'chunk-repair', 'now').waitFor()
    await checkPage(page, 'cluster-three')

    arena.proxy.setBoth('n1', 'n2', { kind: 'cut' })
    await arena.untilTunnels('n1', 2)
    await page.getByText(mention('n2 cannot', 'n1', 'through n3')).waitFor()
    await checkPage(page, 'cluster-cut')
    arena.proxy.heal()
    await see(page, 'healthy')

    await arena.node('n3').kill()
    await rows(page, 'Nodes', 'n3', 'down').waitFor()
    await see(page, 'strength', 'n3', 'down')
    await see(page, 'n3', 'incomplete')
    await see(page, 'No response from n3.')
    await checkPage(page, 'cluster-degraded')
    await press(page, 'Drain node n2')
    await press(page, 'Drain')
    await see(page, 'n3', 'down', 'drain', 'wait')
    await checkPage(page, 'cluster-drain')
    await press(page, 'Cancel')
    const backups = await openConsole(adminAt('n1').url, '/backups', { token: adminAt('n1').token })
    await see(backups, 'No response from n3')
    expect(await backups.getByText(mention('no backups', 'scheduled')).count()).toBe(0)
    await checkPage(backups, 'backups-unknown')
    await backups.close()

    await arena.node('n2').kill()
    await see(page, 'Start n2 or n3')
    await checkPage(page, 'cluster-no-quorum')

    // A frozen node neither responds nor closes the connection.
    await page.route('**/api/v1/cluster', () => {})
    await seeAlert(page, 'respond')
    expect(await page.getByText('Nodes up').count()).toBe(0)
    await checkPage(page, 'cluster-silent')
  })

  test('the audit log has the replica count that a change replaces', async () => {
    const admin = adminAt('n1')
    await arena.until('n1', ({ members }) => members.every(({ state }) => state === 'up'))
    for (const count of [5, 3]) await admin.ok(`cluster replicas ${count}`)
    const page = await openConsole(admin.url, '/audit', { token: admin.token })
    await rows(page, 'Audit log', 'replica count 5', 'from 3').waitFor()
    await rows(page, 'Audit log', 'replica count 3', 'from 5').waitFor()
  })

  test('the logs name a node that is down, also when it stops while they are open', async () => {
    const admin = adminAt('n1')
    await arena.until('n1', ({ members }) => members.every(({ state }) => state === 'up'))
    await runShop(admin, 1)
    await admin.ok('blueprint scale shop web 0')
    const options = { token: admin.token, refusals: [503] }
    const page = await openConsole(admin.url, '/applications/shop/logs', options)
    await page.getByRole('log').or(page.locator('.empty')).waitFor()
    await arena.node('n3').kill()
    const notice = mention('n3', 'output', 'missing')
    await see(page, notice)
    await arena.until('n1', ({ members }) => members.some(({ state }) => state === 'down'))
    await page.reload()
    await see(page, notice)
    expect(await admin.ok('logs shop')).toMatch(notice)
  })
})

test('adds a node that waits, shows the moves, spreads instances to it, and drains it', async () => {
  arena = await Arena.open({ seed: 1, founders: ['n1'] })
  onTestFinished(() => arena.close())
  await arena.start()
  const admin = adminAt('n1')
  await runShop(admin, 2)
  for (let version = 0; version < 8; version++) {
    const path = `releases/com/acme/big/${version}/big-${version}.zip`
    await admin.send('PUT', path, randomBytes(1_024 ** 2))
  }
  await arena.cluster.prepareJoiner('n2')
  arena.node('n2').launch()
  const page = await openCluster()
  await see(page, 'waiting', 'added')
  await checkPage(page, 'cluster-waiting')
  await submit(page, 'Add n2')
  await page.getByText('Moves in progress').waitFor({ timeout: 90_000 })
  await checkPage(page, 'cluster-moves')

  await page.goto(`${admin.url}/console/applications/shop`)
  await see(page, /instances of web .* n1\b.*Restart/)
  await checkPage(page, 'application-sole-node')
  await submit(page, 'Restart slice web')
  await rows(page, 'Instances', 'n2', 'healthy').waitFor()
  await page.getByText('instances of web').waitFor({ state: 'detached' })
  expect(await page.getByRole('button', { name: 'Roll back' }).count()).toBe(0)

  await follow(page, 'Cluster')
  await submit(page, 'Drain node n2')
  await rows(page, 'Nodes', 'n2').waitFor({ state: 'detached', timeout: 180_000 })
  await arena.node('n2').ends()
  expect((await arena.status('n1')).members.map(({ id }) => id)).toEqual(['n1'])
})
