/** Each example of the design for infrastructure services, typed in Java and in TypeScript. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { missingService } from '../../../src/platform/services/missing-service.ts'
import { compile, sliceFiles } from '../../java/fixture.ts'
import { writeServiceJar } from '../../support/fixture/service-jar.ts'
import { missingMaven } from '../../system/clients/maven.ts'
import { TeamNode } from '../team-node.ts'

const HERE = import.meta.dirname
const TSC = join(HERE, '../../../node_modules/typescript/bin/tsc')
const SLICES = ['place-order', 'get-order-status', 'inventory']

const ROUTED = `[blueprint]
name = "order-system"
requires = ["http-routing"]
min_healthy_time = 0

[slices]
"org.example:place-order:1.0.0" = { env.NO_ROUTES = true }
"org.example:get-order-status:1.0.0" = 1

[routing]
POST:/api/orders => place-order:placeOrder(body)
GET:/api/orders/{orderId} => get-order-status:getOrderStatus(orderId)
`

const SELF_REGISTERING = `[blueprint]
name = "order-system"
requires = ["http-routing"]

[slices]
"org.example:place-order:1.0.0" = 3
"org.example:get-order-status:1.0.0" = 2
`

const WITH_SERVICES = `[blueprint]
name = "order-system"
requires = ["artifact-repo", "http-routing", "caching"]

[slices]
"org.example:place-order:1.0.0" = 3
"org.example:inventory:1.0.0" = 2
`

const DEPLOY = {
  async Java(node) {
    const classes = join(node.directory, 'classes')
    compile(HERE, classes)
    for (const name of SLICES) {
      const { jar, pom } = await sliceFiles(name, classes, 'Slice-Class: OrderSystem')
      const own = pom.replace('com.acme', 'org.example').replace('>1.0<', '>1.0.0<')
      await node.ok('deploy', node.write('my-app.jar', jar), '--pom', node.write('pom.xml', own))
    }
  },

  async TypeScript(node) {
    const tsc = spawnSync(process.execPath, [TSC, '-p', HERE], { encoding: 'utf8' })
    expect(tsc).toMatchObject({ status: 0, stdout: '' })
    const source = `export { slice } from ${JSON.stringify(join(HERE, 'order-system.ts'))}`
    for (const name of SLICES) await node.deploy(`org.example:${name}:1.0.0`, source)
  },
}

const isMissing = missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

describe.skipIf(isMissing).each(Object.keys(DEPLOY))('in %s', { shuffle: false }, (language) => {
  const node = new TeamNode()
  const fileOf = (text) => node.write('order-system.toml', text)
  const example = (name, slice = 'place-order') => node.call(`${slice} example`, name)

  async function order() {
    const headers = { 'content-type': 'application/json' }
    const request = { method: 'POST', headers, body: '{"item":"book"}' }
    return (await fetch(`${node.router}/api/orders`, request)).text()
  }

  beforeAll(async () => {
    await node.start()
    await DEPLOY[language](node)
  })
  afterAll(() => node.ok('stop --data', node.server.data))

  test('routes in the blueprint call methods', async () => {
    await node.ok('blueprint apply', fileOf(ROUTED))
    expect(await order()).toContain('ordered book')
    expect(await node.get('/api/orders/7')).toContain('7 is placed')
  })

  test('slices register their own routes', async () => {
    const { stdout } = await node.ok('blueprint apply', fileOf(SELF_REGISTERING))
    expect(stdout).toContain('place-order 3 of 3, get-order-status 2 of 2')
    expect(await order()).toContain('ordered book')
  })

  test('a missing service fails the blueprint, and the printed command fixes that', async () => {
    const { stderr } = await node.run('blueprint apply', fileOf(WITH_SERVICES))
    const available = ['artifact-repo', 'http-routing'].map((name) => ({ name, version: '1.0.0' }))
    const { detail } = missingService('caching', available, ['caching'])
    expect(stderr.replace(/\(v.+\)/g, '(v1.0.0)')).toContain(detail)
    await node.ok('infra install caching')
    await node.ok('blueprint apply', fileOf(WITH_SERVICES))
  })

  test('the repository deploys, resolves, lists versions and checks existence', async () => {
    await node.ok('grant blueprint:order-system deploy')
    expect(await example('artifacts')).toEqual([false, true, 'hello', ['1.0']])
  })

  test('a cache has its five methods and its configuration', async () => {
    expect(await example('cache')).toEqual([9, null, true, null])
    expect((await node.json('cache stats prices')).settings).toEqual({
      replicas: 3,
      writeQuorum: 2,
      defaultTtl: '5m',
      eviction: 'lfu',
      engine: 'persistent',
    })
  })

  test('services are called like slices, by their well-known names', async () => {
    const routes = [{ method: 'POST', path: '/api/orders', slice: 'place-order', instances: 3 }]
    expect(await example('discovery')).toEqual([null, 3, true, routes, '7 is placed'])
  })

  test('messaging has queues, replies, durable subscriptions and streams', async () => {
    await node.ok('infra install messaging')
    await node.apply('post', 'requires = ["messaging"]\n[slices."org.example:inventory:1.0.0"]')
    expect(await example('messaging', 'post/inventory')).toEqual([
      'mail',
      42,
      'news',
      'first',
      'second',
    ])
  })

  test.each([
    ['at-least-once', 1],
    ['at-most-once', 0],
  ])('%s delivery keeps %i failed messages', async (delivery, depth) => {
    expect(await example(delivery, 'post/inventory')).toEqual(['job'])
    expect(await node.json(`messaging stats post/${delivery}`)).toMatchObject({ depth })
  })

  test('a deploy and a rolling restart upgrade the repository', async () => {
    await node.ok('deploy', await writeServiceJar(node.directory, 'artifact-repo', '2.0.0'))
    await node.ok('cluster rolling-restart')
    expect((await node.ok('infra list')).stdout).toMatch(/artifact-repo +2\.0\.0/)
    expect(await order()).toContain('ordered book')
  })
})
