/** Three hosts serve `public_url` on port 443 behind a TCP balancer. They run no router. */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFailed, test } from 'vitest'
import { isPebbleMissing, type PebbleLog } from '../../support/fixture/pebble.ts'
import { BALANCER, missingForBed, NODES, PUBLIC_URL, TestBed } from '../../system/hosts/bed.ts'
import { startPebbleOn } from '../../system/hosts/pebble.ts'

/** A renewal is due after 120 s, by when the cluster has formed. */
const VALIDITY_SECONDS = 180
const SLOWLY = { timeout: 200_000, interval: 2_000 }
const RELEASE = `${PUBLIC_URL}/repository/releases/com/acme/lib/1/lib-1.txt`
const CONTENT = 'release '.repeat(20_000)

/** Downloads on new and on reused connections until its input ends, and counts the results. */
const LOAD = `
  import { once } from 'node:events'
  import { get } from 'node:https'
  import { text } from 'node:stream/consumers'
  const result = { requests: 0, failures: [], serials: {} }
  const auth = ':' + process.env.TOKEN
  process.stdin.resume()
  await Promise.all([false, false, undefined, undefined].map(async (agent) => {
    for (; !process.stdin.readableEnded; result.requests++) {
      try {
        const [response] = await once(get('${RELEASE}', { agent, auth }), 'response')
        if (agent === false) result.serials[response.socket.getPeerCertificate().serialNumber] = true
        const body = await text(response)
        if (body.length !== ${CONTENT.length}) result.failures.push(body)
      } catch (error) {
        result.failures.push(error.message)
      }
      await new Promise((resolve) => setTimeout(resolve, 100))
    }
  }))
  process.stdout.write(JSON.stringify(result))`

const SUITE = {
  skip: isPebbleMissing || Boolean(missingForBed()),
  shuffle: false,
  timeout: 600_000,
}

describe('three hosts with auto_https', SUITE, () => {
  let bed: TestBed
  let pebble: PebbleLog
  /** The nodes that the balancer has sent a validation to, one per line. */
  let validated = ''

  const machine = (name) => bed.network.machine(name)
  const settingsFile = (name) => join(machine(name).directory, 'aether.toml')

  /** Runs a command on a node, which reaches its own port. */
  async function aether(name: string, command: string): Promise<string> {
    const program = [join(bed.directory, 'node'), join(bed.directory, 'program/bin/aether.mjs')]
    const env = { AETHER_TOKEN: bed.token }
    const ran = await machine(name).run([...program, ...command.split(' ')], { env })
    expect(ran.code, `${command}\n${ran.stdout}${ran.stderr}`).toBe(0)
    return ran.stdout
  }

  function curlAt(name: string, args: string[]) {
    const route = ['--connect-to', `::${machine(name).address}:`]
    return bed.curl(['--cacert', 'root.pem', '-u', `:${bed.token}`, ...route, ...args])
  }

  /** Returns the serial number with which the nodes serve the URL, if they all do. */
  async function serialOf(nodes = NODES): Promise<string | undefined> {
    const serials = new Set()
    for (const name of nodes) {
      const { code, stdout } = await curlAt(name, ['-w', '%{certs}', `${PUBLIC_URL}/health/ready`])
      serials.add(code === 0 ? /Serial Number:(.*)/.exec(stdout)[1] : undefined)
    }
    return serials.size === 1 ? [...serials][0] : undefined
  }

  const untilRenewed = (before) =>
    expect.poll(async () => (await serialOf()) ?? before, SLOWLY).not.toBe(before)

  async function stop(name: string, signal: string): Promise<void> {
    await bed.signal(name, signal)
    await bed.untilExited(name)
  }

  /** Pebble validates three times, and so asks every node. */
  function startBalancer(): void {
    const servers = NODES.map((it) => `server ${it} ${machine(it).address}:443`).join('\n')
    const settings = `defaults
        timeout connect 2s
        timeout client 1m
        timeout server 1m
        option redispatch 1
        balance roundrobin
      listen builds
        bind :443
        tcp-request inspect-delay 10s
        tcp-request content accept if { req.ssl_hello_type 1 }
        use_backend validations if { req.ssl_alpn acme-tls/1 }
        log stdout format raw local0
        log-format %b/%s
        ${servers}
      backend validations
        ${servers}\n`
    writeFileSync(join(machine(BALANCER).directory, 'haproxy.cfg'), settings)
    const command = ['haproxy', '-db', '-n', '200', '-f', 'haproxy.cfg']
    const { stdout } = machine(BALANCER).spawn(command, { asRoot: true })
    stdout.on('data', (lines) => {
      validated += lines
    })
  }

  beforeAll(async () => {
    bed = new TestBed()
    await bed.prepare()
    const issuer = { path: join(bed.directory, 'ca') }
    const started = await startPebbleOn(bed.client, { issuer, validitySeconds: VALIDITY_SECONDS })
    pebble = started.log
    startBalancer()
    for (const name of NODES) {
      await machine(name).administer('echo 0 >/proc/sys/net/ipv4/ip_unprivileged_port_start')
      // The nodes' own names would get certificates too, and so change the count of orders.
      writeFileSync(settingsFile(name), 'hosts = []\n')
    }
    const settings = `public_url = "${PUBLIC_URL}"
      auto_https = true
      hosts = []
      acme_directory = "${started.directory}"`
    writeFileSync(settingsFile('a'), settings)
  }, SUITE.timeout)

  beforeEach(() => {
    onTestFailed(() => console.log(bed.complaints()))
  })

  afterAll(() => bed.close())

  test('a node that joins gets the settings and the certificate, and only redirects without TLS', async () => {
    await aether('a', `cluster init --id a --advertise ${machine('a').hostname}`)
    bed.token = JSON.parse(await bed.startNode('a')).token
    await expect.poll(() => serialOf(['a']), SLOWLY).toBeDefined()
    for (const name of ['b', 'c']) {
      const command = (await aether('a', 'cluster invite')).trim().replace(/^\S+ /, '')
      await aether(name, `${command} --id ${name} --advertise ${machine(name).hostname}`)
      await bed.startNode(name)
    }
    await expect.poll(() => serialOf(), SLOWLY).toBeDefined()
    await expect.poll(() => aether('b', 'cluster status'), SLOWLY).toContain('strength: full')
    const refusedConnection = 7
    for (const name of NODES) {
      const { code } = await bed.curl([`http://${machine(name).hostname}:8080/health/ready`])
      expect(code).toBe(refusedConnection)
      const page = `http://${machine(name).hostname}/ui/`
      expect((await bed.curl(['-w', '%{redirect_url}', page])).stdout).toContain(
        `${PUBLIC_URL}/ui/`,
      )
    }
  })

  test('they renew under downloads without a failed request, and each answers the challenge', async () => {
    writeFileSync(join(machine('a').directory, 'lib.txt'), CONTENT, { mode: 0o644 })
    await aether('a', 'deploy lib.txt --group com.acme --artifact lib --version 1')
    const command = [join(bed.directory, 'node'), '--input-type=module', '--eval', LOAD]
    const env = { NODE_EXTRA_CA_CERTS: 'root.pem', TOKEN: bed.token }
    const load = bed.client.spawn(command, { env })
    const output = text(load.stdout)
    await expect.poll(() => validated, SLOWLY).toContain('builds/')
    const { orders } = pebble
    validated = ''
    await untilRenewed(await serialOf())
    const renewed = await serialOf()
    await aether('c', 'route renew-certificate repo.example.com')
    await untilRenewed(renewed)
    load.stdin.end()
    await once(load, 'close')
    const { requests, failures, serials } = JSON.parse(await output)
    expect(failures).toEqual([])
    expect(requests).toBeGreaterThan(100)
    expect(Object.keys(serials).length).toBeGreaterThanOrEqual(3)
    expect([pebble.orders, pebble.certificates]).toEqual([orders + 2, orders + 2])
    for (const name of NODES) expect(validated).toContain(`validations/${name}`)
  })

  test('one that restarts alone with serve_isolated serves a release over HTTPS', async () => {
    for (const name of NODES) await stop(name, 'KILL')
    const settings = readFileSync(settingsFile('b'), 'utf8')
    writeFileSync(settingsFile('b'), settings.replace('[cluster]\n', '$&serve_isolated = true\n'))
    const started = bed.startNode('b')
    await expect.poll(async () => (await curlAt('b', [RELEASE])).stdout, SLOWLY).toBe(CONTENT)
    expect((await curlAt('b', [`${PUBLIC_URL}/health/ready`])).stderr).toContain('503')
    await Promise.all([started, bed.startNode('a'), bed.startNode('c')])
    await expect.poll(() => serialOf(), SLOWLY).toBeDefined()
  })

  test('orders wait while a node lacks the setting', async () => {
    const before = await serialOf()
    const settings = readFileSync(settingsFile('c'), 'utf8')
    const restartWith = async (content) => {
      await stop('c', 'KILL')
      writeFileSync(settingsFile('c'), content)
      await bed.startNode('c')
    }
    await restartWith(settings.replace('auto_https = true', ''))
    await expect
      .poll(() => aether('a', 'route list'), SLOWLY)
      .toMatch(/auto_https.*acme_directory.* c\b/)
    const renew = () => aether('a', 'route renew-certificate repo.example.com')
    await expect(renew()).rejects.toThrow(/auto_https.*acme_directory.* c\b/)
    await restartWith(settings)
    await expect.poll(() => aether('c', 'route list'), SLOWLY).toContain('renewal in')
    await renew()
    await untilRenewed(before)
  })

  test('a name in the hosts of one node gets a certificate', async () => {
    const { hostname } = machine('c')
    const settings = readFileSync(settingsFile('c'), 'utf8')
    await stop('c', 'KILL')
    writeFileSync(settingsFile('c'), settings.replace('hosts = []', `hosts = ["${hostname}"]`))
    await bed.startNode('c')
    const visit = () => curlAt('c', [`https://${hostname}/health/ready`])
    await expect.poll(visit, SLOWLY).toMatchObject({ code: 0 })
    expect(await aether('a', 'route list')).toContain(hostname)
  })
})
