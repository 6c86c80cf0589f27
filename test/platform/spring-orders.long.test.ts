/** The example `spring-orders` on one node, with the commands of its README. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { aether } from '../cli/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { missingMaven, run } from '../system/clients/maven.ts'
import { TeamNode } from './team-node.ts'

const EXAMPLE = join(import.meta.dirname, '../../examples/spring-orders')
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

/** What the scheduled job and the Kafka listener log. */
const BACKGROUND_WORK = ['Orders so far', 'Subscribed to topic(s): placed', 'Packing order']

/** Starts H2 as the README does, and resolves with the database URL. */
async function startDatabase(cwd) {
  const port = await freePort()
  const readme = readFileSync(join(cwd, 'README.md'), 'utf8')
  const [, command] = /^java (.*) &$/m.exec(readme.replaceAll('\\\n', ''))
  const args = command.replace('9092', port).split(/ +/)
  const server = spawn('java', ['-Dh2.bindAddress=127.0.0.1', ...args], { cwd })
  onTestFinished(() => void server.kill())
  await once(server.stdout, 'data')
  return /jdbc:[^']+/.exec(readme)[0].replace('9092', port)
}

test.skipIf(missingMaven() !== undefined && !isRequired)(
  'the order system migrates its database, and calls its inventory on an internal route',
  { tags: ['ci'], timeout: 900_000 },
  async () => {
    const node = new TeamNode()
    await node.start()
    onTestFinished(() => node.run('stop'))
    const { url, token } = node.server
    const cwd = join(node.directory, 'example')
    cpSync(EXAMPLE, cwd, { recursive: true, filter: (path) => !path.endsWith('target') })
    const flags = ['-B', '-q', '-Dmaven.install.skip', `-Daether=${url}`]
    const built = await run('mvn', ['deploy', ...flags], { cwd })
    expect(built.code, built.output).toBe(0)
    const env = { AETHER_SERVER: url, AETHER_TOKEN: token }
    await aether(['secret', 'set', 'orders-db'], { env, stdin: await startDatabase(cwd) })
    await node.ok('infra install messaging')
    await node.ok('blueprint apply example/order-system.toml')
    const { tasks, instances } = await node.json('blueprint status order-system')
    const migration = (await node.ok('task logs', tasks[0].id)).stdout
    expect(migration).toContain('Successfully applied 1 migration')
    for (const line of BACKGROUND_WORK) expect(migration).not.toContain(line)

    const order = (quantity) =>
      fetch(`${node.router}/api/orders`, {
        method: 'POST',
        headers: { 'Content-Type': 'application/json' },
        body: JSON.stringify({ item: 'book', quantity }),
      })
    const placed = await (await order(8)).json()
    expect(placed).toMatchObject({ item: 'book', quantity: 8 })
    expect(JSON.parse(await node.get(`/api/orders/${placed.id}`))).toEqual(placed)
    expect((await order(3)).status).toBe(409)
    expect((await fetch(`${node.router}/inventory/reservations`)).status).toBe(404)
    const logs = async () => (await node.ok('logs order-system -n 10000')).stdout
    for (const line of BACKGROUND_WORK) await expect.poll(logs, { timeout: 60_000 }).toContain(line)

    // A server on all addresses would accept this connection.
    const { ports } = instances.find(({ slice }) => slice === 'inventory-service')
    const actuator = once(connect(ports.admin, '127.0.0.2').unref(), 'connect')
    await expect(actuator).rejects.toMatchObject({ code: 'ECONNREFUSED' })

    const headers = { Authorization: `Bearer ${token}` }
    const groups = await (await fetch(`${url}/api/v1/metrics/instances`, { headers })).json()
    const { labels } = groups.find((it) => it.labels.slice === 'inventory-service')
    const metrics = await (await fetch(url + labels.__metrics_path__, { headers })).text()
    expect(metrics).toMatch(/^http_server_requests_seconds_count.*"409",uri="\/reservations"} 1$/m)
  },
)
