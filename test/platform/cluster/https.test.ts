/**
 * Three hosts behind one name get their certificates from Pebble. The routers have addresses of their
 * own, which only the client machine reaches. That machine also runs their balancer and Pebble.
 */
import { once } from 'node:events'
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { PATIENCE } from '../../node/acme/fixture.ts'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { isPebbleMissing, type PebbleLog } from '../../support/fixture/pebble.ts'
import { missingForBed, NODES, PORTS, TestBed } from '../../system/hosts/bed.ts'
import { startPebbleOn } from '../../system/hosts/pebble.ts'

const VALIDITY_SECONDS = 75

/** Sends requests on new and on reused connections until its input ends, and counts the results. */
const LOAD = `
  import { once } from 'node:events'
  import { get } from 'node:https'
  import { text } from 'node:stream/consumers'
  const result = { requests: 0, failures: [], serials: {} }
  process.stdin.resume()
  await Promise.all([false, false, undefined, undefined].map(async (agent) => {
    for (; !process.stdin.readableEnded; result.requests++) {
      try {
        const [response] = await once(get('https://shop.test/', { agent }), 'response')
        if (agent === false) result.serials[response.socket.getPeerCertificate().serialNumber] = true
        const body = await text(response)
        if (body !== 'hello') result.failures.push(body)
      } catch (error) {
        result.failures.push(error.message)
      }
      await new Promise((resolve) => setTimeout(resolve, 20))
    }
  }))
  process.stdout.write(JSON.stringify(result))`

describe.skipIf(isPebbleMissing || missingForBed())('three hosts', { shuffle: false }, () => {
  let bed: TestBed
  let pebble: PebbleLog

  const publicAddressOf = (name) => bed.network.machine(name).address.replace('198.18', '198.19')
  const clientFile = (name) => join(bed.client.directory, name)

  function configure(name: string): void {
    const { address, directory } = bed.network.machine(name)
    const file = join(directory, 'aether.toml')
    const routing = `host = "${publicAddressOf(name)}"
      acme = true
      acme_directory = "https://${bed.client.hostname}:14000/dir"`
    const settings = readFileSync(file, 'utf8').replace(/^certificates = .*/m, routing)
    writeFileSync(file, `host = "${address}"\n${settings}`)
  }

  /** Pebble validates three times, and so asks every node. The delay leaves time to kill one. */
  function startBalancer(): void {
    const servers = (port) => NODES.map((it) => `server ${it} ${publicAddressOf(it)}:${port}`)
    const settings = `defaults
        timeout connect 2s
        timeout client 1m
        timeout server 1m
        option redispatch 1
        balance roundrobin
      listen http
        bind :80
        tcp-request inspect-delay 2s
        tcp-request content accept if WAIT_END
        ${servers(8000).join('\n')}
      listen https
        bind :443
        ${servers(8443).join('\n')}\n`
    writeFileSync(clientFile('haproxy.cfg'), settings)
    bed.client.spawn(['haproxy', '-db', '-n', '200', '-f', 'haproxy.cfg'], { asRoot: true })
  }

  async function apply(hosts: string[], ...flags: string[]): Promise<void> {
    const blueprint = `[blueprint]
      name = "shop"
      min_healthy_time = 0
      requires = ["http-routing"]
      [slices]
      "com.acme:web:1" = 1
      [routing]
      ${hosts.map((host) => `"${host}/*" = "web"`).join('\n')}`
    writeFileSync(clientFile('shop.toml'), blueprint)
    await bed.aether('blueprint', 'apply', 'shop.toml', ...flags)
  }

  /** Returns the serial number with which these nodes serve a host's page, if they all do. */
  async function serialOf(host: string, nodes = NODES): Promise<string | undefined> {
    const serials = new Set()
    for (const name of nodes) {
      const route = ['--connect-to', `::${publicAddressOf(name)}:8443`, `https://${host}/`]
      const { code, stdout } = await bed.curl(['--cacert', 'root.pem', '-w', '%{certs}', ...route])
      serials.add(code === 0 ? /Serial Number:(.*)/.exec(stdout)[1] : undefined)
    }
    return serials.size === 1 ? [...serials][0] : undefined
  }

  async function statusOf(name: string) {
    const url = `https://${bed.network.machine('c').hostname}:${PORTS.node}/api/v1/certificates`
    const { stdout } = await bed.curl(['-u', `:${bed.token}`, url])
    return JSON.parse(stdout).certificates.find(({ host }) => host === name)
  }

  beforeAll(async () => {
    bed = new TestBed()
    await bed.prepare()
    for (const name of [...NODES, 'client']) {
      await bed.network.machine(name).administer(`ip addr add ${publicAddressOf(name)}/24 dev eth0`)
    }
    const balancer = publicAddressOf('client')
    for (const name of NODES) {
      configure(name)
      await bed.network.drop(name, [
        `ip daddr ${publicAddressOf(name)} ip saddr != ${balancer}`,
        'tcp dport 80',
      ])
    }
    const names = `${balancer} shop.test late.test\n${publicAddressOf('a')} dead.test\n`
    appendFileSync(clientFile('etc/hosts'), names)
    const issuer = { path: join(bed.directory, 'ca') }
    pebble = (await startPebbleOn(bed.client, { issuer, validitySeconds: VALIDITY_SECONDS })).log
    startBalancer()
    await bed.startRepository()
    const jar = await moduleJarOf('export default () => new Response("hello")')
    writeFileSync(clientFile('web.jar'), jar)
    await bed.aether(...'deploy web.jar --group com.acme --artifact web --version 1'.split(' '))
  }, 600_000)

  afterAll(() => bed.close())

  test('get one certificate, which an unreachable host does not delay', async () => {
    await apply(['dead.test', 'shop.test'], '--no-wait')
    await expect.poll(() => statusOf('shop.test'), PATIENCE).toMatchObject({ state: 'valid' })
    expect(await statusOf('dead.test')).toMatchObject({ state: 'missing', isOrdering: true })
    await expect.poll(() => serialOf('shop.test'), PATIENCE).toBeDefined()
    expect([pebble.orders, pebble.certificates]).toEqual([2, 1])
  })

  test('serve only applications on their public addresses, and none on the private ones', async () => {
    const machine = bed.network.machine('a')
    const sockets = await machine.administer(`ss -Hltn src ${publicAddressOf('a')}`)
    expect(sockets.match(/:\d+/g).sort()).toEqual([':8000', ':8443'])
    const refusedConnection = 7
    const repository = await bed.curl([`https://${publicAddressOf('a')}:${PORTS.node}/`])
    expect(repository.code).toBe(refusedConnection)
    const direct = await bed.curl(['-H', 'Host: dead.test', `http://${machine.address}:8000/`])
    expect(direct.stderr).toContain('421')
  })

  test('renew it under load without a failed request', async () => {
    const before = await serialOf('shop.test')
    const command = [join(bed.directory, 'node'), '--input-type=module', '--eval', LOAD]
    const load = bed.client.spawn(command, { env: { NODE_EXTRA_CA_CERTS: 'root.pem' } })
    const output = text(load.stdout)
    const slowly = { ...PATIENCE, interval: 2_000 }
    await expect.poll(async () => (await serialOf('shop.test')) ?? before, slowly).not.toBe(before)
    expect(await statusOf('dead.test')).toMatchObject({ obstacle: { kind: 'refused' } })
    load.stdin.end()
    await once(load, 'close')
    const { requests, failures, serials } = JSON.parse(await output)
    expect(failures).toEqual([])
    expect(requests).toBeGreaterThan(100)
    expect(Object.keys(serials)).toHaveLength(2)
    expect([pebble.orders, pebble.certificates]).toEqual([3, 2])
  })

  test('finish an order whose node is killed, and renew without that node', async () => {
    const applying = apply(['late.test'], '--no-wait')
    await expect
      .poll(() => pebble.text, { ...PATIENCE, interval: 20 })
      .toContain('http://late.test')
    await bed.signal('a', 'KILL')
    expect([pebble.orders, pebble.certificates]).toEqual([4, 2])
    await applying
    const served = () => serialOf('late.test', ['b', 'c'])
    await expect.poll(served, PATIENCE).toBeDefined()
    expect([pebble.orders, pebble.certificates]).toEqual([4, 3])
    const { expiresMs } = await statusOf('late.test')
    const expiry = async () => (await statusOf('late.test')).expiresMs
    await expect.poll(expiry, { ...PATIENCE, interval: 2_000 }).toBeGreaterThan(expiresMs)
    await bed.startNode('a')
    await expect.poll(() => serialOf('late.test'), PATIENCE).toBeDefined()
  })
})
