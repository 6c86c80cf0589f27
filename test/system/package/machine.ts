/**
 * A bare Debian with a real systemd, in namespaces and a control group of its own. It has no Node,
 * and no network but loopback unless it is given one. It ends when this process does.
 */
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process'
import { hash, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { removeInBackground } from '../../support/fixture/cleanup.ts'
import { type Run, run } from '../clients/maven.ts'
import { until } from '../hosts/bed.ts'
import { missingForMachines } from '../hosts/network.ts'

const BARE_SYSTEM = join(import.meta.dirname, 'bare-system.sh')
const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** A user who may use sudo. */
export const USER = 'ann'

/** systemd-nspawn exits with this code when the machine reboots. */
const EXIT_REBOOT = 133

/** Gives systemd-nspawn a control group, and a /run that is independent of the host's systemd. */
const PREPARE = `umount -R /sys/fs/cgroup
mount -t cgroup2 cgroup2 /sys/fs/cgroup && mount -t tmpfs tmpfs /run && exec "$@"`

/** Returns why no such machine can run here, or undefined if it can. */
export function missingForSystemd(): string | undefined {
  const missing = missingForMachines(['systemd-nspawn', 'mmdebstrap', 'dpkg-deb', 'javac'])
  return missing ?? (cgroupMount() === '' ? 'it needs cgroup2' : undefined)
}

export type MachineOptions = {
  readonly hostname?: string
  /** The distribution's code name, by default this system's. */
  readonly release?: string | undefined
  /** The PID of a process whose network namespace the machine uses. */
  readonly networkOf?: number
  /** Paths of this system that the machine can read, by their paths in the machine. */
  readonly mounts?: Readonly<Record<string, string>>
}

export class SystemdMachine {
  readonly #directory = mkdtempSync(join(tmpdir(), 'aether-machine-'))
  readonly #cgroup = join(cgroupMount(), ownCgroup(), basename(this.#directory))
  readonly #options: MachineOptions
  #nspawn: ChildProcess | undefined
  #console = ''

  constructor(options: MachineOptions = {}) {
    this.#options = options
  }

  /** Installs the system and boots it. Call `close` even if this rejects. */
  async start(): Promise<void> {
    const { hostname = 'machine' } = this.#options
    await promisify(execFile)('cp', [
      '-a',
      '--reflink=auto',
      await bareSystem(this.#options.release),
      this.path('/'),
    ])
    this.write('/etc/machine-id', `${randomUUID().replaceAll('-', '')}\n`)
    this.write('/etc/hostname', `${hostname}\n`)
    this.write('/etc/hosts', `127.0.0.1 localhost\n127.0.1.1 ${hostname}\n`)
    await this.#boot()
  }

  /** Returns where this system finds a file of the machine, except below /run and /tmp. */
  path(inside: string): string {
    return join(this.#directory, 'root', inside)
  }

  write(inside: string, content: string | Uint8Array): void {
    mkdirSync(dirname(this.path(inside)), { recursive: true })
    writeFileSync(this.path(inside), content)
  }

  /** Runs a shell script in the user's home. Resolves with its exit code and both outputs. */
  try(script: string, user = 'root'): Promise<Run> {
    const home = user === 'root' ? '/root' : `/home/${user}`
    const enter = [`--target=${this.#initPid()}`, '--all', '--root', '--wd']
    const login = ['setpriv', `--reuid=${user}`, `--regid=${user}`, '--init-groups']
    const environment = ['env', '-i', '-C', home, `HOME=${home}`, `PATH=${PATH}`, 'LANG=C.UTF-8']
    const command = [...enter, ...login, ...environment, 'sh', '-ec', script]
    return run('nsenter', command, { cwd: '/', env: { PATH } })
  }

  /** As `try`, but rejects if the script fails. Resolves with the trimmed output. */
  async run(script: string, user = 'root'): Promise<string> {
    const { code, output } = await this.try(script, user)
    if (code !== 0) throw new Error(`${script}\nexited with ${code}:\n${output}`)
    return output.trim()
  }

  /** Installs or upgrades a .deb with apt, and resolves with apt's output. */
  install(deb: string): Promise<string> {
    copyFileSync(deb, this.path(`/srv/${basename(deb)}`))
    return this.run(`apt-get install -y --allow-downgrades /srv/${basename(deb)}`)
  }

  /** The words that run a program of this system in the machine's network. */
  get networkPrefix(): string[] {
    return ['nsenter', `--target=${this.#initPid()}`, '--net']
  }

  journal(): Promise<string> {
    return this.run('journalctl --unit "aether*" --output cat')
  }

  /** Resolves with the PID of the node's process, which is 0 if there is none. */
  async nodePid(): Promise<number> {
    return Number(await this.run('systemctl show --property MainPID --value aether'))
  }

  /** Waits until a script succeeds. */
  until(script: string): Promise<void> {
    return until(async () => {
      const { code, output } = await this.try(script)
      return code === 0 ? undefined : `${script}: ${output}`
    })
  }

  /** Shuts down as systemd does, and boots again. */
  async reboot(): Promise<void> {
    const exited = once(this.#nspawn!, 'exit')
    // The shutdown may end the command itself.
    await this.try('systemctl reboot')
    const [code] = await exited
    if (code !== EXIT_REBOOT) throw new Error(`the machine exited with ${code}:\n${this.#console}`)
    await this.#powerOff()
    await this.#boot()
  }

  async close(): Promise<void> {
    await this.#powerOff()
    removeInBackground(this.#directory)
  }

  async #boot(): Promise<void> {
    mkdirSync(this.#cgroup)
    const { networkOf, mounts = {} } = this.#options
    const joinCgroup = ['sh', '-c', 'echo $$ >"$0/cgroup.procs" && exec "$@"', this.#cgroup]
    const network = networkOf ? ['nsenter', `--target=${networkOf}`, '--net'] : ['unshare', '--net']
    const unshare = ['unshare', '--cgroup', '--mount', '--pid', '--mount-proc', '--kill-child']
    const nspawn = [
      ...['systemd-nspawn', '--boot', `--directory=${this.path('/')}`, '--console=pipe'],
      ...['--register=no', '--keep-unit', '--resolv-conf=off', '--timezone=off'],
      '--link-journal=no',
      ...Object.entries(mounts).map(([inside, source]) => `--bind-ro=${source}:${inside}`),
      ...inheritedLimits(),
    ]
    const prepare = ['sh', '-c', `ip link set lo up; ${PREPARE}`, 'prepare']
    const command = [...joinCgroup, ...network, ...unshare, ...prepare, ...nspawn]
    const env = { PATH, SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1' }
    const child = spawn('setpriv', ['--pdeathsig=KILL', ...command], { env })
    this.#nspawn = child
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (text) => {
        this.#console += text
      })
    }
    await until(() => {
      if (child.exitCode !== null) throw new Error(`the machine does not boot:\n${this.#console}`)
      return this.#initPid() === undefined ? 'systemd has not started' : undefined
    })
    await this.until('systemctl is-active basic.target dbus.socket')
  }

  async #powerOff(): Promise<void> {
    if (!existsSync(this.#cgroup)) return
    writeFileSync(join(this.#cgroup, 'cgroup.kill'), '1')
    await until(async () => {
      const args = [this.#cgroup, '-depth', '-type', 'd', '-delete']
      const { code, output } = await run('find', args, { cwd: '/' })
      return code === 0 ? undefined : output
    })
  }

  #initPid(): string | undefined {
    const file = join(this.#cgroup, 'payload/init.scope/cgroup.procs')
    const pids = existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : []
    // The processes that systemd starts pass through its control group.
    return pids.find((pid) => /^NSpid:.*\s1$/m.test(statusOf(pid)))
  }
}

/** Resolves with the directory of the bare system, which is kept from run to run. */
async function bareSystem(release = ''): Promise<string> {
  const root = join(
    tmpdir(),
    `aether-test-system-${release}${hash('sha1', readFileSync(BARE_SYSTEM))}`,
  )
  const { code, output } = await run('flock', [`${root}.lock`, BARE_SYSTEM, root, release], {
    cwd: '/',
  })
  if (code !== 0) throw new Error(`the bare system cannot be installed:\n${output}`)
  return root
}

/** Names the limits that systemd-nspawn would otherwise raise, which a container may not do. */
function inheritedLimits(): string[] {
  const files = execFileSync('sh', ['-c', 'ulimit -Hn'], { encoding: 'utf8' }).trim()
  const limits = [`NOFILE=1024:${files}`, 'MEMLOCK=65536', 'NPROC=4096', 'SIGPENDING=4096']
  return limits.map((limit) => `--rlimit=${limit}`)
}

function statusOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/status`, 'utf8')
  } catch {
    return ''
  }
}

function cgroupMount(): string {
  return /^\S+ (\S+) cgroup2 /m.exec(readFileSync('/proc/mounts', 'utf8'))?.[1] ?? ''
}

function ownCgroup(): string {
  return /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '/'
}
