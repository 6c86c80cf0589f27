/** Internal routes and instance metrics on a real node. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../support/fixture/port.ts'
import { writeServiceJar } from '../support/fixture/service-jar.ts'
import { lacks } from '../system/deploy/tools.ts'
import { Traffic } from './cluster/traffic.ts'
import { TeamNode } from './team-node.ts'

/** Calls the internal route for `/call`, and otherwise reports what it has received. */
const PROGRAM = `
  export default async (request) => {
    const { pathname } = new URL(request.url)
    if (pathname === '/call') {
      const response = await fetch(process.env.AETHER_INTERNAL_URL + '/stock/', { method: 'POST' })
      return new Response(await response.text(), { status: response.status })
    }
    if (pathname === '/metrics') {
      const text = 'shop_saw_token ' + Number(request.headers.has('authorization')) + '\\n'
      return new Response(text, { headers: { 'Content-Type': 'text/html' } })
    }
    return new Response(process.env.NAME + ' ' + process.pid)
  }`

const shop = (name, isInternal = true) => `requires = ["http-routing"]
  [slices.web]
  artifact = "com.acme:shop:1"
  [slices.stock]
  artifact = "com.acme:shop:1"
  instances = 2
  env = { NAME = "${name}" }
  [routing]
  "/call" = "web"
  "/stock/*" = { slice = "stock", internal = ${isInternal} }`

async function startNode(internalPort?: number) {
  const node = new TeamNode()
  await node.start(undefined, internalPort)
  onTestFinished(() => node.run('stop'))
  await node.deploy('com.acme:shop:1', PROGRAM)
  return node
}

function tryApply(node, rest) {
  const file = node.write('shop.toml', `[blueprint]\nname = "shop"\n${rest}`)
  return node.run('blueprint apply', file)
}

test('internal calls survive an update and a router upgrade', async () => {
  const node = await startNode()
  const applied = await node.apply('shop', shop('first'))
  expect(applied.stdout).not.toContain('/stock/')
  expect((await fetch(`${node.router}/stock/`)).status).toBe(404)
  const traffic = new Traffic([`${node.router}/call`])
  onTestFinished(() => traffic.end())
  await node.apply('shop', shop('second'))
  await node.ok('infra install', await writeServiceJar(node.directory, 'http-routing', '9.0.0'))
  await node.ok('infra upgrade http-routing 9.0.0')
  await traffic.more()
  expect(await traffic.end()).toEqual([])
  const responses = [...traffic.answers.keys()]
  expect(
    responses.filter((it) => it.includes('second')),
    'both instances respond',
  ).toHaveLength(2)
})

test('a router whose internal port is in use serves public routes, and apply rejects internal routes', async () => {
  const other = createServer().listen(await freePort(), '127.0.0.1')
  await once(other, 'listening')
  onTestFinished(() => void other.close())
  const node = await startNode(other.address().port)
  await node.apply('shop', shop('first', false))
  expect(await node.get('/stock/')).toContain('first')
  expect((await tryApply(node, shop('first'))).stderr).toContain('internal_port')
  expect((await node.ok('logs http-routing')).stdout).toMatch(
    new RegExp(`${other.address().port}.*internal_port`),
  )
})

test.skipIf(lacks('prometheus'))(
  "Prometheus discovers and scrapes each instance with the manual's configuration",
  async () => {
    const node = await startNode()
    await node.apply('shop', '[slices."com.acme:shop:1"]\ninstances = 2\nmetrics = "/metrics"')
    const { token } = await node.json('token create prometheus --role read')
    node.write('aether.token', token)
    const { url } = node.server
    const manual = readFileSync(join(import.meta.dirname, '../../docs/platform/monitoring.md'))
    const configuration = /```yaml\n(.*?)```/s.exec(manual)[1].replaceAll(/http:\/\/n\d:8080/g, url)
    node.write('prometheus.yml', `global: { scrape_interval: 1s }\n${configuration}`)
    const address = `127.0.0.1:${await freePort()}`
    const options = { cwd: node.directory, stdio: 'ignore' }
    const flags = [`--web.listen-address=${address}`, '--storage.tsdb.path=series']
    const prometheus = spawn('prometheus', [...flags, '--config.file=prometheus.yml'], options)
    onTestFinished(async () => {
      prometheus.kill()
      await once(prometheus, 'exit')
    })
    const series = async () => {
      const response = await fetch(`http://${address}/api/v1/query?query=shop_saw_token`)
      const { result } = (await response.json()).data
      return result
        .map(({ metric, value }) => `${metric.instance} ${metric.slice} ${value[1]}`)
        .sort()
    }
    const ids = (await node.json('blueprint status shop')).instances.map(({ id }) => id).sort()
    await expect
      .poll(series, { timeout: 60_000, interval: 500 })
      .toEqual(ids.map((id) => `${id} shop 0`))

    const target = `${url}/api/v1/metrics/instances/${ids[0]}`
    const headers = { Authorization: `Bearer ${token}` }
    expect((await fetch(target, { headers })).headers.get('content-type')).toBe('text/plain')
    expect((await fetch(target)).status).toBe(401)
    expect((await fetch(`${url}/api/v1/metrics/instances`)).status).toBe(401)
    expect((await fetch(`${target}0`, { headers })).status).toBe(404)
  },
)
