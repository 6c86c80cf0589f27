/**
 * Machines on a switch that has no way out. Each has its own network, name, `/etc/hosts` and
 * processes, and ends with everything on it when this process does.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The names in the manual. They are known only on these machines. */
export const DOMAIN = 'example.com'

/** Reserved for tests by RFC 2544. */
const SUBNET = '198.18.0'

const TOOLS = ['unshare', 'nsenter', 'setpriv', 'ip', 'bridge', 'ss', 'nft', 'tcpdump']
const PATH = `${process.env['PATH']}:/usr/sbin:/sbin`

/** Why there can be no such machines here; undefined when there can. */
export function missingForMachines(furtherTools: readonly string[]): string | undefined {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'it needs root on Linux'
  const fails = (script: string) => spawnSync('sh', ['-c', script], { env: { PATH } }).status !== 0
  const missing = [...TOOLS, ...furtherTools].filter((tool) => fails(`command -v ${tool}`))
  if (missing.length > 0) return `it needs ${missing.join(', ')}`
  return fails('unshare --net --mount --pid --fork true') ? 'it needs namespaces' : undefined
}

export type Ran = { readonly code: number | null; readonly stdout: string; readonly stderr: string }

export type RunOptions = {
  /** Instead of the machine's own user. */
  readonly asRoot?: boolean
  readonly env?: Readonly<Record<string, string>>
  readonly input?: string
}

export class Machine {
  readonly name: string
  readonly hostname: string
  /** The home and working directory of its user. */
  readonly directory: string
  readonly uid: number
  address: string
  readonly #init: ChildProcess

  /** `mounts` has a source for each target. */
  constructor(name: string, number: number, directory: string, mounts: Record<string, string>) {
    this.name = name
    this.hostname = `${name}.${DOMAIN}`
    this.directory = directory
    this.uid = 64_000 + number
    this.address = `${SUBNET}.${number}`
    const user = `${name}:x:${this.uid}:${this.uid}::${directory}:/bin/sh\n`
    const files = {
      hosts: '',
      'nsswitch.conf': 'hosts: files\n',
      passwd: readFileSync('/etc/passwd', 'utf8') + user,
    }
    mkdirSync(join(directory, 'etc'), { recursive: true })
    mkdirSync(join(directory, 'tmp'))
    const all = { ...mounts }
    for (const [file, text] of Object.entries(files)) {
      all[`/etc/${file}`] = join(directory, 'etc', file)
      writeFileSync(all[`/etc/${file}`], text)
    }
    const script = [
      'while [ $# -gt 0 ]; do mount --rbind "$2" "$1"; shift 2; done',
      `echo ${name} >/proc/sys/kernel/hostname`,
      'ip link set lo up',
      'echo ready',
      // The shell is process 1: it reaps orphans, and all ends with it when its input is closed.
      'cat',
      'exit',
    ].join('\n')
    const namespaces = ['--net', '--uts', '--pid', '--fork', '--mount-proc']
    const shell = ['sh', '-ec', script, 'init', ...Object.entries(all).flat()]
    this.#init = spawn('unshare', [...namespaces, ...shell], {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: { PATH },
    })
  }

  /** Of a process in its network. */
  get pid(): number {
    return this.#init.pid as number
  }

  /** The words that run a command on this machine as root. */
  get prefix(): string[] {
    const processes = `--pid=/proc/${this.pid}/ns/pid_for_children`
    return ['nsenter', `--target=${this.pid}`, '--net', '--uts', '--mount', processes]
  }

  async started(): Promise<void> {
    const [said] = await Promise.race([once(this.#init.stdout!, 'data'), once(this.#init, 'exit')])
    if (!`${said}`.startsWith('ready')) throw new Error(`the machine ${this.name} does not start`)
  }

  spawn(command: readonly string[], { asRoot, env }: RunOptions = {}) {
    const ids = [`--reuid=${this.uid}`, `--regid=${this.uid}`, '--clear-groups']
    const user = asRoot ? [] : ['setpriv', ...ids]
    const [program, ...args] = [...this.prefix, ...user, 'env', '-C', this.directory, ...command]
    const { NODE_OPTIONS } = process.env
    const own = { PATH, NODE_OPTIONS, HOME: this.directory, TMPDIR: join(this.directory, 'tmp') }
    return spawn(program!, args, { env: { ...own, ...env } })
  }

  run(command: readonly string[], options: RunOptions = {}): Promise<Ran> {
    return outcomeOf(this.spawn(command, options), options.input)
  }

  /** Runs a script as root, and rejects if it fails. Resolves with its output. */
  async administer(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.run(['sh', '-ec', script], { asRoot: true })
    if (code !== 0) throw new Error(`on ${this.name}: ${script}\n${stderr}`)
    return stdout
  }

  async close(): Promise<void> {
    if (this.#init.exitCode !== null || this.#init.signalCode !== null) return
    this.#init.stdin!.end()
    await once(this.#init, 'exit')
  }
}

export class Network {
  readonly #machines = new Map<string, Machine>()
  readonly #directory: string

  /** Each machine gets a folder in `directory`. */
  constructor(directory: string) {
    this.#directory = directory
  }

  async start(names: readonly string[], mounts: Record<string, string>): Promise<void> {
    for (const [at, name] of [...names, 'switch'].entries()) {
      const machine = new Machine(name, at + 1, join(this.#directory, name), mounts)
      this.#machines.set(name, machine)
      await machine.started()
    }
    await this.#switch.administer('ip link add br0 up type bridge')
    for (const name of names) await this.#plugIn(this.machine(name))
    this.#publishNames()
  }

  machine(name: string): Machine {
    return this.#machines.get(name)!
  }

  /** Records all frames on the switch. Resolves with a function that gives those so far. */
  async capture(): Promise<() => Buffer> {
    const options = ['-i', 'br0', '-n', '-U', '-B', '65536', '-Z', 'root', '-w', '-']
    const tcpdump = this.#switch.spawn(['tcpdump', ...options], { asRoot: true })
    const pieces: Buffer[] = []
    tcpdump.stdout.on('data', (piece) => pieces.push(piece))
    const [said] = await once(tcpdump.stderr, 'data')
    if (!`${said}`.startsWith('tcpdump: ')) throw new Error(`no capture: ${said}`)
    return () => Buffer.concat(pieces)
  }

  /** The machine silently drops the incoming packets that match one of these rules of nftables. */
  async drop(name: string, matches: readonly string[]): Promise<void> {
    const commands = [
      'add table inet faults',
      'add chain inet faults input { type filter hook input priority 0; }',
      ...matches.map((match) => `add rule inet faults input iif eth0 ${match} drop`),
    ]
    await this.machine(name).administer(`nft '${commands.join('; ')}'`)
  }

  async stopDropping(name: string): Promise<void> {
    await this.machine(name).administer('nft delete table inet faults')
  }

  /** As a firewall that has lost its state: open connections go silent, and new ones work. */
  async forgetConnections(name: string): Promise<void> {
    const list = await this.machine(name).administer('ss -Htn state established')
    const open = [...list.matchAll(/:(\d+) +\S*?(198\.18\.0\.\d+)\]?:(\d+)/g)]
    const matches = open.map(
      ([, own, peer, port]) => `ip saddr ${peer} tcp sport ${port} tcp dport ${own}`,
    )
    if (matches.length === 0) throw new Error(`${name} has no connections: ${list}`)
    await this.drop(name, matches)
  }

  /** Two machines that are both isolated lose what they send each other, and reach all others. */
  async isolate(names: readonly string[], isIsolated: boolean): Promise<void> {
    const state = isIsolated ? 'on' : 'off'
    for (const name of names) {
      await this.#switch.administer(`bridge link set dev to-${name} isolated ${state}`)
    }
  }

  /** Gives the machine its other address, and its name follows on all machines. */
  async changeAddress(name: string): Promise<void> {
    const machine = this.machine(name)
    machine.address = machine.address.replace(/\d+$/, (number) => `${Number(number) ^ 128}`)
    await machine.administer(
      `ip -4 addr flush dev eth0; ip addr add ${machine.address}/24 dev eth0`,
    )
    this.#publishNames()
  }

  async close(): Promise<void> {
    await Promise.all([...this.#machines.values()].map((machine) => machine.close()))
  }

  get #switch(): Machine {
    return this.machine('switch')
  }

  /** From outside of the machines, where the ids of their processes are known. */
  async #plugIn(machine: Machine): Promise<void> {
    const { name, pid, address } = machine
    const cable = `ip link add to-${name} up master br0 type veth peer name eth0 netns ${pid}`
    const args = [`--target=${this.#switch.pid}`, '--net', ...cable.split(' ')]
    const { code, stderr } = await outcomeOf(spawn('nsenter', args, { env: { PATH } }))
    if (code !== 0) throw new Error(`${cable}: ${stderr}`)
    await machine.administer(`ip addr add ${address}/24 dev eth0; ip link set eth0 up`)
  }

  /** As on Debian, a machine's own name is an address of loopback. */
  #publishNames(): void {
    const all = [...this.#machines.values()]
    for (const own of all) {
      const lines = all.map(
        (it) => `${it === own ? '127.0.1.1' : it.address} ${it.hostname} ${it.name}\n`,
      )
      writeFileSync(join(own.directory, 'etc/hosts'), `127.0.0.1 localhost\n${lines.join('')}`)
    }
  }
}

async function outcomeOf(child: ChildProcess, input = ''): Promise<Ran> {
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const) {
    child[name]!.setEncoding('utf8').on('data', (text) => {
      output[name] += text
    })
  }
  // A command may end before it has read its input.
  child.stdin!.on('error', () => {}).end(input)
  const [code] = await once(child, 'close')
  return { code, ...output }
}
