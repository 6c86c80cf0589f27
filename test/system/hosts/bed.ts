/**
 * A cluster as companies run it: three hosts with names, users other than root, TLS from a private
 * authority, tokens, and HAProxy with the manual's configuration. It is set up by `cluster init`,
 * `invite` and `join`, and runs all four services and an application.
 */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describeWeakness } from '../../../src/api-types/cluster-strength.ts'
import { writeJar } from '../../cli/fixture.ts'
import { DOMAIN, type Machine, missingForMachines, Network, type Ran } from './network.ts'

export const NODES = ['a', 'b', 'c']
export const BALANCER = 'repo'
export const PUBLIC_URL = `https://${BALANCER}.${DOMAIN}`
export const BLUEPRINT = 'shop'
export const PORTS = { node: 8080, routing: 8443, caching: 6379, messaging: 9092, files: 9000 }

const ROOT = join(import.meta.dirname, '../../..')

/** Only ends a wait that hangs: a busy machine takes a minute to start 16 processes. */
const PATIENCE_MS = 180_000

const ECHO = `export default {
  fetch: async (request) => new Response(await request.text()),
}`

/** The only addition to the manual's HAProxy configuration. It logs a `BalancedRequest` per line. */
const REQUEST_LOG = `
    log stdout format raw local0
    http-request capture req.fhdr(user-agent) len 20
    log-format '{"agent":"%hr","method":"%HM","path":"%HP","status":%ST,"retries":"%rc","ending":"%ts","node":"%s","ms":%Ta}'
`

export type BalancedRequest = {
  /** The start of the `User-Agent` header, in braces. */
  readonly agent: string
  readonly method: string
  readonly path: string
  readonly status: number
  /** Number of retries, with a leading `+` if the request went to another node. */
  readonly retries: string
  /** HAProxy's termination state, which is `--` for a normal response. */
  readonly ending: string
  readonly node: string
  readonly ms: number
}

/** Why the test bed cannot be made here; undefined when it can. */
export function missingForBed(): string | undefined {
  return missingForMachines(['haproxy', 'openssl', 'curl', 'redis-cli'])
}

export class TestBed {
  readonly directory = mkdtempSync(join(tmpdir(), 'aether-hosts-'))
  readonly network = new Network(this.directory)
  /** The certificate of the authority, in PEM. */
  readonly authority = join(this.directory, 'ca.pem')
  /** The administrator's. */
  token = ''
  readonly #exits = new Map<string, Promise<unknown>>()
  #requestLog = ''
  readonly nodes: readonly string[]
  readonly #zones: Record<string, string>

  /** With `zones`, the nodes are its keys, which must begin with `NODES`. */
  constructor(zones?: Record<string, string>) {
    this.nodes = zones ? Object.keys(zones) : NODES
    this.#zones = zones ?? {}
  }

  /** Where people and builds are. */
  get client(): Machine {
    return this.network.machine('client')
  }

  /** Makes the machines and their certificates. */
  async prepare(): Promise<void> {
    chmodSync(this.directory, 0o755)
    for (const name of ['program', 'haproxy']) mkdirSync(this.#path(name))
    writeFileSync(this.#path('node'), '')
    // The checkout may be in a directory that is closed to other users.
    await this.network.start([...this.nodes, BALANCER, 'client'], {
      [this.#path('program')]: ROOT,
      [this.#path('node')]: process.execPath,
      '/etc/haproxy': this.#path('haproxy'),
    })
    this.#makeCertificate('ca', ['-addext', 'keyUsage=keyCertSign'])
    for (const name of [...this.nodes, BALANCER]) this.#certify(name)
    for (const name of this.nodes)
      writeFileSync(this.#path(name, 'aether.toml'), this.#settings(name))
    for (const name of [...this.nodes, 'client']) {
      const machine = this.network.machine(name)
      await machine.administer(`chown -R ${machine.uid}:${machine.uid} .`)
    }
  }

  /** Resolves when every node says `strength: full`, with all services running. */
  async start(): Promise<void> {
    await this.startRepository()
    await this.#applyBlueprint()
    await this.untilFullStrength()
  }

  /** Starts the nodes and HAProxy, without services and applications. */
  async startRepository(): Promise<void> {
    const [first, ...others] = this.nodes as [string, ...string[]]
    await this.#aetherOn(first, ['cluster', 'init', ...this.#identityOf(first)])
    this.token = JSON.parse(await this.startNode(first)).token
    for (const name of others) await this.join(name)
    await this.untilFullStrength()
    await this.startBalancer()
  }

  /** Joins a node without data to the cluster, and starts it. */
  async join(name: string): Promise<void> {
    const inviter = this.nodes.find((other) => other !== name)
    const server = `https://${inviter}.${DOMAIN}:${PORTS.node}`
    const invited = await this.aether('cluster', 'invite', '--server', server)
    const [, ...command] = invited.trim().split(' ')
    await this.#aetherOn(name, [...command, ...this.#identityOf(name)])
    await this.startNode(name)
  }

  /** A command of the administrator on the client, through the balancer. Resolves with its output. */
  aether(...args: string[]): Promise<string> {
    return this.#aetherOn('client', args, { AETHER_SERVER: PUBLIC_URL, AETHER_TOKEN: this.token })
  }

  /** curl on the client. It fails for any status from 400 on. */
  curl(args: readonly string[], input?: string): Promise<Ran> {
    const options = ['-sS', '--fail-with-body', '--cacert', this.authority, '--max-time', '30']
    return this.client.run(['curl', ...options, ...args], { input })
  }

  /** What keeps the cluster from full strength as this node sees it; undefined when nothing does. */
  async weaknessAt(name: string): Promise<string | undefined> {
    const url = `https://${name}.${DOMAIN}:${PORTS.node}/api/v1/cluster`
    const { code, stdout } = await this.curl(['-u', `:${this.token}`, '--max-time', '5', url])
    if (code !== 0) return 'no status'
    const status = JSON.parse(stdout)
    const voters = status.members.filter(({ role }) => role === 'voter')
    if (voters.length < this.nodes.length) return 'not all nodes vote yet'
    return describeWeakness(status) ?? (status.partitions.moves && 'partitions move')
  }

  untilFullStrength(): Promise<void> {
    return until(async () => {
      const reasons = await Promise.all(this.nodes.map((name) => this.weaknessAt(name)))
      return reasons.find((reason) => reason !== undefined)
    })
  }

  /** The latest warnings of the nodes and of HAProxy. */
  complaints(): string {
    const logs = [...this.nodes, BALANCER].filter((name) => existsSync(this.#path(`${name}.log`)))
    return logs
      .flatMap((name) =>
        readFileSync(this.#path(`${name}.log`), 'utf8')
          .split('\n')
          .filter((line) => line !== '' && !/"level":(30|"info")/.test(line))
          .slice(-15)
          .map((line) => `${name}: ${line}`),
      )
      .join('\n')
  }

  async close(): Promise<void> {
    await this.network.close()
    rmSync(this.directory, { recursive: true, force: true })
  }

  #path(...names: string[]): string {
    return join(this.directory, ...names)
  }

  #identityOf(name: string): string[] {
    const zone = name in this.#zones ? ['--zone', this.#zones[name]] : []
    return ['--id', `node-${name}`, '--advertise', `${name}.${DOMAIN}`, ...zone]
  }

  #makeCertificate(name: string, options: readonly string[]): void {
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes']
    const files = ['-keyout', `${name}.key`, '-out', `${name}.pem`, '-subj', `/CN=${name}`]
    const args = ['req', '-x509', '-days', '90', ...key, ...files, ...options]
    execFileSync('openssl', args, { cwd: this.directory, stdio: 'pipe' })
  }

  /** The file of the certificate has its key too. */
  #certify(name: string): void {
    const extensions = [`subjectAltName=DNS:${name}.${DOMAIN}`, 'basicConstraints=CA:FALSE']
    const signed = ['-CA', 'ca.pem', '-CAkey', 'ca.key']
    this.#makeCertificate(name, [...signed, ...extensions.flatMap((it) => ['-addext', it])])
    const pair = ['pem', 'key'].map((part) => readFileSync(this.#path(`${name}.${part}`)))
    writeFileSync(this.#path(name, 'tls.pem'), Buffer.concat(pair), { mode: 0o600 })
  }

  #settings(name: string): string {
    const tls = this.#path(name, 'tls.pem')
    return [
      `tls_certificate = "${tls}"`,
      `tls_key = "${tls}"`,
      `public_url = "${PUBLIC_URL}"`,
      `trusted_proxies = ["${this.network.machine(BALANCER).address}"]`,
      `[routing]\ncertificates = ["${tls}"]`,
      `[caching]\nport = ${PORTS.caching}`,
      `[services.messaging]\nport = ${PORTS.messaging}`,
      `[services.files]\nport = ${PORTS.files}\n`,
    ].join('\n')
  }

  #aetherCommand(args: readonly string[], env = {}) {
    const command = [this.#path('node'), this.#path('program/bin/aether.mjs'), ...args]
    return [command, { env: { NODE_EXTRA_CA_CERTS: this.authority, ...env } }] as const
  }

  async #aetherOn(name: string, args: readonly string[], env = {}): Promise<string> {
    const machine = this.network.machine(name)
    const { code, stdout, stderr } = await machine.run(...this.#aetherCommand(args, env))
    if (code !== 0) throw new Error(`${name}$ aether ${args.join(' ')}\n${stdout}${stderr}`)
    return stdout
  }

  /** Sends a signal, such as `KILL`, to the process of a node. */
  async signal(name: string, signal: string): Promise<void> {
    await this.network.machine(name).administer(`kill -${signal} $(cat node.pid)`)
  }

  /** Resolves when the process of a node has exited. */
  async untilExited(name: string): Promise<void> {
    await this.#exits.get(name)
  }

  /** Returns the requests that HAProxy has logged since the last call. */
  takeRequests(): BalancedRequest[] {
    const lines = this.#requestLog.split('\n')
    this.#requestLog = lines.pop()!
    return lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line))
  }

  /** Resolves with the node on which HAProxy keeps the client at present. Clears its log. */
  async nodeOfClient(): Promise<string> {
    this.takeRequests()
    await this.curl([`${PUBLIC_URL}/health/live`])
    let node: string | undefined
    await until(() => {
      node = this.takeRequests().find(({ path }) => path.endsWith('/health/live'))?.node
      return node === undefined ? 'HAProxy has not logged the request' : undefined
    })
    return node!
  }

  /** Starts a node, and resolves with what it prints when it is ready. */
  async startNode(name: string): Promise<string> {
    const [command, options] = this.#aetherCommand(['start', '--json'])
    // The shell stays as the parent. nsenter would stop with a paused child, and never reap it.
    const withPidFile = ['sh', '-c', '"$@" & echo $! >node.pid; wait $!', 'sh', ...command]
    const node = this.network.machine(name).spawn(withPidFile, options)
    this.#exits.set(name, once(node, 'close'))
    this.#keepLog(name, node.stderr)
    const signal = AbortSignal.timeout(PATIENCE_MS)
    const [said] = await Promise.race([once(node.stdout, 'data', { signal }), once(node, 'close')])
    if (!Buffer.isBuffer(said)) throw new Error(`${name} does not start:\n${this.complaints()}`)
    return `${said}`
  }

  #keepLog(name: string, output: NodeJS.ReadableStream): void {
    output.on('data', (text) => appendFileSync(this.#path(`${name}.log`), text))
  }

  /** Starts HAProxy, and resolves when it reaches a ready node. */
  async startBalancer(): Promise<void> {
    const manual = readFileSync(join(ROOT, 'docs/operate/install.md'), 'utf8')
    const settings = /```haproxy\n([^`]*)```/.exec(manual)![1]!
    const withLog = settings.replace('listen repository\n', `$&${REQUEST_LOG}`)
    writeFileSync(this.#path('haproxy/haproxy.cfg'), withLog)
    copyFileSync(this.authority, this.#path('haproxy/ca.pem'))
    copyFileSync(this.#path(BALANCER, 'tls.pem'), this.#path(`haproxy/${BALANCER}.${DOMAIN}.pem`))
    const command = ['haproxy', '-db', '-n', '200', '-f', '/etc/haproxy/haproxy.cfg']
    const haproxy = this.network.machine(BALANCER).spawn(command, { asRoot: true })
    this.#keepLog(BALANCER, haproxy.stderr)
    haproxy.stdout.on('data', (text) => {
      this.#requestLog += text
    })
    await until(async () => (await this.curl([`${PUBLIC_URL}/health/ready`])).stderr || undefined)
  }

  async #applyBlueprint(): Promise<void> {
    const { directory } = this.client
    const jar = await writeJar(directory, 'echo.jar', {
      'META-INF/MANIFEST.MF': 'Slice-Artifact: com.acme:echo:1\nSlice-Main: main.mjs\n\n',
      'main.mjs': ECHO,
    })
    const blueprint = `[blueprint]
      name = "${BLUEPRINT}"
      min_healthy_time = 0
      requires = ["http-routing", "caching", "messaging", "files"]
      [slices]
      "com.acme:echo:1" = 1
      [routing]
      "/echo/*" = "echo"`
    writeFileSync(join(directory, 'shop.toml'), blueprint)
    await this.aether('deploy', jar, '--group', 'com.acme', '--artifact', 'echo', '--version', '1')
    for (const name of ['caching', 'messaging', 'files'])
      await this.aether('infra', 'install', name)
    await this.aether('blueprint', 'apply', 'shop.toml')
  }
}

/** Waits until `reasonToWait` gives none; rejects with its last reason when the time is up. */
export async function until(
  reasonToWait: () => Promise<string | undefined> | string | undefined,
  timeoutMs = PATIENCE_MS,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs
  for (let reason = await reasonToWait(); reason !== undefined; reason = await reasonToWait()) {
    if (performance.now() > deadlineMs) throw new Error(`after ${timeoutMs / 1_000} s: ${reason}`)
    await sleep(500)
  }
}
