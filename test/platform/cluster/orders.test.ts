/** Slices in TypeScript and Java, and a Spring Boot service, on three nodes, with the commands of their pages. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, describe, expect, test } from 'vitest'
import { localRepository } from '../../java/fixture.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { missingMaven, run } from '../../system/clients/maven.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'

const ROOT = join(import.meta.dirname, '../../..')

const site = sharedSite()

beforeAll(() => {
  for (const path of ['lib', 'node_modules', 'tsconfig.json']) {
    symlinkSync(join(ROOT, path), join(site.directory, path))
  }
})

/** A copy of an example, with what follows its page there: each command has to succeed. */
function example(name: string) {
  const folder = join(site.directory, 'examples', name)
  cpSync(join(ROOT, 'examples', name), folder, { recursive: true })
  const page = readFileSync(join(folder, 'README.md'), 'utf8')
  return async (command: string, files?: readonly string[]) => {
    expect(page).toContain(command)
    const [program = '', ...args] = command.split(' ')
    if (program !== 'aether') {
      const { code, output } = await run(program, [...mavenFlags(), ...args], { cwd: folder })
      expect([output, code]).toEqual([expect.any(String), 0])
      return
    }
    const given = files === undefined ? args : [args[0] ?? '', ...files]
    const { exitCode, stdout, stderr } = await site.run(given, { cwd: folder })
    expect([stdout + stderr, exitCode]).toEqual([expect.any(String), 0])
  }
}

/** With these Maven uses the first node in the place of the one at the usual address. */
function mavenFlags(): readonly string[] {
  const { origin } = site.arena.node('n1')
  const settings = join(site.directory, 'settings.xml')
  const mirror = `<id>aether</id><mirrorOf>aether</mirrorOf><url>${origin}/repository/public</url>`
  writeFileSync(settings, `<settings><mirrors><mirror>${mirror}</mirror></mirrors></settings>`)
  const properties = [`-Daether.url=${origin}`, `-Dmaven.repo.local=${localRepository('examples')}`]
  return ['-B', '-q', '-s', settings, ...properties]
}

function post(url: string, input: object) {
  const headers = { 'Content-Type': 'application/json' }
  return sendRequest(url, {
    method: 'POST',
    headers,
    body: JSON.stringify(input),
    timeoutMs: 15_000,
  })
}

/** Resolves with the path of what was made of `input`, as soon as a router takes it. */
async function routedTo(path: string, input: object): Promise<string> {
  let made: { orderId?: string; id?: string } = {}
  await until(async () => {
    const { status, body } = await post(site.router('n1') + path, input)
    if (status === 200) made = JSON.parse(body)
    return status === 200
  })
  return `${path}/${made.orderId ?? made.id}`
}

describe('the order system', () => {
  beforeAll(async () => {
    const follow = example('order-system')
    await follow('mvn -f place-order deploy')
    await follow('aether slice build')
    const jars = ['inventory', 'get-order-status'].map((it) => `${it}-1.0.0.jar`)
    await follow('aether deploy *.jar', jars)
    await follow('aether infra install caching')
    await follow('aether blueprint apply order-system.toml')
  }, 600_000)

  /** Places an order, and resolves with its path when all routers answer it. */
  async function order(): Promise<string> {
    const path = await routedTo('/api/orders', { item: 'book' })
    await site.routed(path)
    return path
  }

  test('runs after the commands of its page', async () => {
    const { body } = await sendRequest(site.router('n3') + (await order()), { timeoutMs: 60_000 })
    expect(JSON.parse(body)).toMatchObject({ item: 'book' })
  })

  test('loses no order that it has taken while a node is killed', async () => {
    const first = await order()
    const orders = new Map<string, string>()
    let isOver = false
    const customers = NODES.map(async (id) => {
      for (let number = 0; !isOver; number++) {
        const item = `${id} ${number}`
        const { status, body } = await post(`${site.router(id)}/api/orders`, { item }).catch(
          ({ message }: Error) => ({ status: 0, body: message }),
        )
        if (status === 200) orders.set(JSON.parse(body).orderId, item)
        await sleep(5)
      }
    })
    const goOn = () => {
      const goal = orders.size + 50
      return until(() => orders.size >= goal)
    }
    try {
      await goOn()
      await site.switchOff('n3')
      await site.arena.until('n1', ({ members }) => members[2].state === 'down')
      await goOn()
      await site.restore()
      await goOn()
    } finally {
      isOver = true
      await Promise.all(customers)
    }
    await site.routed(first)
    const lost: string[] = []
    for (const [id, item] of orders) {
      const { status, body } = await sendRequest(`${site.router('n1')}/api/orders/${id}`)
      if (status !== 200 || JSON.parse(body).item !== item) lost.push(`${item}: ${status} ${body}`)
    }
    expect(lost).toEqual([])
  })

  test('says what is wrong with an order', async () => {
    await order()
    const { status, body } = await post(`${site.router('n1')}/api/orders`, { item: 7 })
    expect([status, JSON.parse(body).detail]).toEqual([400, expect.stringContaining('item')])
  })
})

const missing = missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

test.skipIf(missing !== undefined && !isRequired)(
  'a service in Java is called by a slice, and calls one',
  async () => {
    const follow = example('shipping')
    await follow('mvn package')
    await follow('aether slice build')
    const jars = 'aether deploy target/shipping-1.0.0.jar parcels-1.0.0.jar'
    await follow(jars)
    await follow('aether blueprint apply shipping.toml')
    const parcel = { to: 'Ann', grams: 500 }
    const path = await routedTo('/parcels', parcel)
    await site.routed(path)
    const { body } = await sendRequest(site.router('n3') + path)
    expect(JSON.parse(body)).toMatchObject({ ...parcel, cents: 440 })
  },
)
