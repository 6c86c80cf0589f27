/** The example on three nodes, with the commands of its page: built by Maven, changed and broken while requests go on. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { missingMaven, run } from '../../system/clients/maven.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'
import { Traffic } from './traffic.ts'

const EXAMPLE = fileURLToPath(new URL('../../../examples/shop', import.meta.url))
const PAGE = readFileSync(join(EXAMPLE, 'README.md'), 'utf8')

const STOCK_HEALTH = '/stock/actuator/health/readiness'

/** Spring Boot takes long to start, so only the search runs as many as the example has. */
const WEB_INSTANCES = rounds(1, 3)

const missing = missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
if (missing !== undefined) console.log(`skipped: ${missing}, so the shop is not built`)

const site = sharedSite()

describe.skipIf(missing !== undefined && !isRequired)('the shop', () => {
  let shop: string

  beforeAll(async () => {
    expect(missing).toBeUndefined()
    shop = join(site.directory, 'shop')
    cpSync(EXAMPLE, shop, { recursive: true, filter: (path) => !path.endsWith('target') })
    // Here all nodes, JVMs and clients share one machine.
    edit((text) => text.replaceAll('health =', 'start_timeout = "5m"\nhealth ='))
    edit((text) => text.replace('instances = 3', `instances = ${WEB_INSTANCES}`))
    expect(await follow('mvn deploy -DskipTests')).toMatchObject({ exitCode: 0 })
    expect(await follow('aether secret set shop-db', 'a password\n')).toMatchObject({ exitCode: 0 })
    expect(await follow('aether blueprint apply shop.toml')).toMatchObject({ exitCode: 0 })
  }, 900_000)

  beforeEach(async () => {
    await site.healthy('shop')
    await site.routed('/shop/products')
    await site.routed(STOCK_HEALTH)
  })

  /** Runs a command that is on the page, on these nodes instead of one at the usual address. */
  async function follow(command: string, stdin?: string) {
    expect(PAGE).toContain(command)
    const [program, ...args] = command.split(' ')
    if (program === 'aether') {
      return site.run(args, { cwd: shop, ...(stdin !== undefined && { stdin }) })
    }
    const flags = ['-B', '-q', `-Daether=${site.arena.node('n1').origin}`]
    const { code, output } = await run('mvn', [...args, ...flags], { cwd: shop })
    return { exitCode: code, stdout: output, stderr: '' }
  }

  function edit(change: (text: string) => string): void {
    const file = join(shop, 'shop.toml')
    writeFileSync(file, change(readFileSync(file, 'utf8')))
  }

  /** Applies the file while products are asked for at all routers. */
  async function applyUnderLoad() {
    const traffic = new Traffic(NODES.map((id) => `${site.router(id)}/shop/products`))
    const applied = await follow('aether blueprint apply shop.toml')
    const failures = await traffic.end()
    if (failures.length > 0) console.log(site.complaints())
    expect(failures.slice(0, 10)).toEqual([])
    return applied
  }

  /** Adds one to the stock of a product, and resolves with the new amount. */
  async function stock(): Promise<number> {
    const url = `${site.router('n2')}/stock/1`
    const { status, body } = await sendRequest(url, { method: 'POST', timeoutMs: 60_000 })
    expect(status, body).toBe(200)
    return JSON.parse(body).AMOUNT
  }

  test('runs after the commands of its page', async () => {
    const amount = await stock()
    expect([await stock(), await stock()]).toEqual([amount + 1, amount + 2])
  })

  test('gets its next version without a failed request', async () => {
    const amount = await stock()
    expect(await follow('mvn deploy -Drevision=1.1.0')).toMatchObject({ exitCode: 0 })
    edit((text) => text.replaceAll(':1.0.0', ':1.1.0'))
    expect(await applyUnderLoad()).toMatchObject({ exitCode: 0 })
    const { slices } = await site.status('shop')
    expect(slices.map(({ artifact }) => artifact)).toEqual([
      'com.acme:shop-web:1.1.0',
      'com.acme:shop-stock:1.1.0',
    ])
    await site.routed(STOCK_HEALTH)
    expect(await stock()).toBe(amount + 1)
  })

  test('keeps what it has when the next one does not start, and the command says why', async () => {
    const fault = ' SPRING_FLYWAY_TARGET = "seven",'
    edit((text) => text.replace('env = {', `env = {${fault}`))
    onTestFinished(() => edit((text) => text.replace(fault, '')))
    const { exitCode, stderr } = await applyUnderLoad()
    expect(exitCode).toBe(1)
    expect(stderr).toMatch(/^aether: shop .*shop\.shop-web\.\d+: .*code \d+/m)
    expect(stderr).toMatch(/ {2}\| .*seven/)
  })

  test('has its stock on one node, and waits for that when it is switched off', async () => {
    const amount = await stock()
    const { instances } = await site.status('shop')
    const { node: home = '', id } = instances.find(({ slice }) => slice === 'shop-stock') ?? {}
    const at = NODES.find((node) => node !== home) ?? ''
    const kept = async () =>
      (await site.status('shop', at)).instances.filter(({ slice }) => slice === 'shop-stock')
    await site.switchOff(home)
    await until(async () => (await kept()).some(({ state }) => state === 'lost'))
    await site.movedFrom(home, 'shop', WEB_INSTANCES)
    expect(await kept()).toMatchObject([{ id, node: home, state: 'lost' }])
    expect((await sendRequest(`${site.router(at)}/stock/1`)).status).toBe(503)
    await site.arena.start()
    await site.routed(STOCK_HEALTH)
    expect(await kept()).toMatchObject([{ id, node: home, state: 'healthy' }])
    expect(await stock()).toBe(amount + 1)
  })
})
