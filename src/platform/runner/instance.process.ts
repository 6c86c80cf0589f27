import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { finished } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { transferDirectories } from '../isolation/slice-files.process.ts'
import { commandAs, type Invocation } from '../isolation/user-namespace.process.ts'
import { HealthCheck } from './health-check.driver.ts'
import { removeFiles, writeFiles } from './instance-files.process.ts'
import { LastOutput } from './last-output.ts'
import { type Listeners, socketVariables } from './listeners.tcp.ts'
import type { LogWriter } from './logs/log-writer.disk.ts'
import { environmentOf, type Ports, withPorts } from './placeholders.ts'
import { portsFor } from './port-choice.ts'
import { freePort } from './probe.tcp.ts'
import { type InstanceSpec, userOf } from './protocol.ts'
import type { Health, Usage } from './supervisor-messages.ts'
import { Cgroup } from './system/cgroup.disk.ts'
import type { CgroupTree } from './system/cgroup-tree.process.ts'
import { familyOf, type Identity, type ProcessEntry } from './system/family.ts'
import { deprioritize, setSessionPriority } from './system/priority.process.ts'
import { listProcesses, measureMemory } from './system/process-table.process.ts'
import { setprivPrefix } from './system/setpriv.process.ts'

/** One run of an instance: its process and all descendants, in their own session. */
export class InstanceProcess {
  readonly spec: InstanceSpec
  readonly #log: LogWriter
  /** Name that is unique on this machine, even if the machine has several nodes. */
  readonly #name: string
  readonly #listeners: Listeners
  readonly #cgroups: CgroupTree | undefined
  #cgroup: Cgroup | undefined
  #child: ChildProcess | undefined
  #healthCheck: HealthCheck | undefined
  /** The instance's processes at the last scan. */
  #family: readonly ProcessEntry[] = []
  #isStopRequested = false
  #isKilled = false
  #isYielding = false

  constructor(
    spec: InstanceSpec,
    log: LogWriter,
    name: string,
    listeners: Listeners,
    cgroups: CgroupTree | undefined,
  ) {
    this.spec = spec
    this.#log = log
    this.#name = name
    this.#listeners = listeners
    this.#cgroups = cgroups
  }

  /**
   * Runs the program on `previousPort` if that is free, otherwise on a port that is not in
   * `takenPorts`. Calls `onStarted` when the process exists. Resolves with the exit reason when all
   * its processes have exited.
   */
  async run(
    previousPort: number,
    takenPorts: ReadonlySet<number>,
    onStarted: (pid: number, ports: Ports) => void,
  ): Promise<string> {
    const { listen } = this.spec
    if (listen === undefined) return this.#run(previousPort, takenPorts, onStarted)
    const sockets = await this.#listeners.join(listen)
    return this.#run(previousPort, takenPorts, onStarted, sockets).finally(() =>
      this.#listeners.leave(listen, sockets),
    )
  }

  async #run(
    previousPort: number,
    takenPorts: ReadonlySet<number>,
    onStarted: (pid: number, ports: Ports) => void,
    sockets: readonly number[] = [],
  ): Promise<string> {
    const { spec } = this
    const ports = await this.#choosePorts(previousPort, takenPorts)
    if (ports === undefined) return 'cannot start: all ports are in use'
    const reason = reasonNotToStart(spec)
    if (reason !== undefined) return reason
    if (spec.isolation) await transferDirectories(spec.isolation.directories, spec.isolation)
    const { command, args, options } = await invocationOf(spec, ports, sockets)
    try {
      await writeFiles(spec, ports)
      if (this.#isStopRequested) return 'was stopped before it started'
      const stdio: StdioOptions = ['ignore', 'pipe', 'pipe', ...sockets]
      const child = spawn(command, args, { ...options, detached: true, stdio })
      return await this.#supervise(child, ports, onStarted)
    } finally {
      // If this fails, the files stay until the next start or the removal of the working directory.
      await removeFiles(spec).catch(() => undefined)
    }
  }

  async #choosePorts(
    previousPort: number,
    takenPorts: ReadonlySet<number>,
  ): Promise<Ports | undefined> {
    const port = await freePort(portsFor(this.#name, previousPort, takenPorts))
    if (port === undefined) return undefined
    const named: Record<string, number> = {}
    for (const name of this.spec.ports ?? []) {
      const used = new Set([...takenPorts, port, ...Object.values(named)])
      const namedPort = await freePort(portsFor(`${name}:${this.#name}`, 0, used))
      if (namedPort === undefined) return undefined
      named[name] = namedPort
    }
    return { port, named }
  }

  async #supervise(
    child: ChildProcess,
    ports: Ports,
    onStarted: (pid: number, ports: Ports) => void,
  ): Promise<string> {
    this.#healthCheck = new HealthCheck(this.spec, ports)
    this.#child = child
    const exited = waitForExit(child)
    const output = new LastOutput()
    if (child.pid !== undefined) {
      this.#applyLimits(child.pid)
      onStarted(child.pid, ports)
      for (const name of ['stdout', 'stderr'] as const) {
        child[name]?.on('data', (chunk: Buffer) => {
          this.#log.write(name, chunk)
          output.add(name, chunk)
        })
      }
    }
    const reason = await exited
    await this.#waitForDescendants()
    if (this.spec.task !== undefined) await waitForOutput(child)
    return output.outOfMemory(child) ?? reason
  }

  /** The program's exit code. Undefined if it is running, was killed, or did not start. */
  get exitCode(): number | undefined {
    return this.#pid === undefined ? undefined : (this.#child?.exitCode ?? undefined)
  }

  /** Runs a health check. Returns undefined if the process has not started yet. */
  async checkHealth(): Promise<Health | undefined> {
    return this.#healthCheck?.run(() => {
      return { pids: this.#family.map(({ pid }) => pid), cpuMs: this.usage.cpuMs }
    })
  }

  terminate(): void {
    this.#isStopRequested = true
    void this.#signal('SIGTERM')
  }

  kill(): void {
    this.#isStopRequested = true
    this.#isKilled = true
    this.#cgroup?.kill()
    void this.#signal('SIGKILL')
  }

  /**
   * Finds and remembers the instance's processes in the process table, and restores the limits of
   * its cgroup. Called once a second, and while the instance is stopping.
   */
  updateFamily(table: readonly ProcessEntry[]): readonly ProcessEntry[] {
    this.#cgroup?.restoreLimits()
    const pid = this.#pid
    const groupMembers = table.filter((entry) => entry.pid === pid || entry.group === pid)
    this.#family = familyOf([...this.#family, ...groupMembers], table)
    return this.#family
  }

  get usage(): Usage {
    return {
      memoryBytes: this.#cgroup?.memoryBytes ?? measureMemory(this.#family),
      cpuMs: this.#cgroup?.cpuMs ?? this.#family.reduce((sum, entry) => sum + entry.cpuMs, 0),
    }
  }

  /** Whether the instance has exceeded its memory limit. */
  get hasOverrun(): boolean {
    if (this.#cgroup?.hasOverrun) return true
    return !this.#cgroup?.countsAllMemory && measureMemory(this.#family) > this.spec.memoryBytes
  }

  /**
   * Lowers or restores the instance's CPU priority relative to the node. Call it repeatedly, since
   * the kernel may reject a change temporarily.
   */
  yield(isYielding: boolean): void {
    const pid = this.#pid
    // The pid of an exited process may have been reused.
    const isRunning = this.#child?.exitCode === null && this.#child.signalCode === null
    if (pid === undefined || !isRunning) return
    if (isYielding === this.#isYielding) return
    const isApplied = this.#cgroup?.yield(isYielding) || setSessionPriority(pid, isYielding)
    if (isApplied) this.#isYielding = isYielding
  }

  get #pid(): number | undefined {
    return this.#child?.pid
  }

  #applyLimits(pid: number): void {
    const cgroup = this.#cgroups && Cgroup.make(this.#cgroups, this.#name, this.spec.memoryBytes)
    if (cgroup?.addProcess(pid)) this.#cgroup = cgroup
    else cgroup?.remove()
    deprioritize(pid)
    this.yield(true)
  }

  /**
   * Signals all processes of the instance. They are listed first, since children in other sessions
   * cannot be found after their parent has exited.
   */
  async #signal(name: NodeJS.Signals): Promise<void> {
    const pid = this.#pid
    if (pid === undefined) return
    const family = await this.#listProcesses()
    signal(-pid, name)
    for (const entry of family) if (entry.group !== pid) signal(entry.pid, name)
  }

  async #listProcesses(): Promise<readonly ProcessEntry[]> {
    return this.updateFamily(await listProcesses().catch(() => []))
  }

  /**
   * Waits for the processes that outlive the program. After a stop request they may run until
   * `kill` is called. Otherwise they are killed immediately.
   */
  async #waitForDescendants(): Promise<void> {
    const pid = this.#pid
    if (pid === undefined) return
    if (!this.#isStopRequested) this.kill()
    while ((await this.#listProcesses()).length > 0 || this.#cgroup?.isPopulated) {
      if (this.#isKilled) this.kill()
      await sleep(EXIT_POLL_INTERVAL_MS)
    }
    this.#cgroup?.remove()
  }
}

/** Kills the processes in `roots` and their descendants, and waits until they have exited. */
export async function killFamily(roots: readonly Identity[]): Promise<void> {
  if (roots.length === 0) return
  for (;;) {
    const family = familyOf(roots, await listProcesses())
    if (family.length === 0) return
    for (const { pid } of family) signal(pid, 'SIGKILL')
    await sleep(EXIT_POLL_INTERVAL_MS)
  }
}

function invocationOf(
  spec: InstanceSpec,
  ports: Ports,
  sockets: readonly number[],
): Promise<Invocation> {
  const withPort = (text: string) => withPorts(text, ports)
  const env = Object.entries(environmentOf(spec, ports))
  if (spec.listen !== undefined) env.push(...socketVariables(spec.listen, sockets))
  setpriv ??= setprivPrefix()
  // `setpriv` comes after the change of user, which would clear its parent-death signal.
  const [command = spec.command, ...args] = [...setpriv, spec.command, ...spec.args.map(withPort)]
  return commandAs(userOf(spec), { command, args, env: Object.fromEntries(env), cwd: spec.cwd })
}

/**
 * Checks that the command and the working directory exist. The error from `spawn` would name the
 * wrong file, or come from `setpriv`.
 */
function reasonNotToStart({ command, cwd }: InstanceSpec): string | undefined {
  if (!existsSync(command)) return `cannot start: ${command} was not found`
  if (!statSync(cwd, { throwIfNoEntry: false })?.isDirectory()) {
    return `cannot start: there is no directory ${cwd}`
  }
  return undefined
}

function waitForExit(child: ChildProcess): Promise<string> {
  return new Promise((resolve) => {
    child.on('error', ({ message }) => {
      if (child.pid === undefined) resolve(`cannot start: ${message}`)
    })
    child.on('exit', (code, signal) => {
      if (signal === 'SIGKILL') resolve('was killed, perhaps because the machine ran out of memory')
      else resolve(signal === null ? `exited with code ${code}` : `was terminated by ${signal}`)
    })
  })
}

/** Waits until the output of an exited program has been read from its pipes. */
async function waitForOutput({ stdout, stderr }: ChildProcess): Promise<void> {
  const signal = AbortSignal.timeout(OUTPUT_TIMEOUT_MS)
  await Promise.allSettled([stdout, stderr].map((pipe) => pipe && finished(pipe, { signal })))
}

/**
 * Maximum wait for the remaining output. A descendant that has escaped its session may keep the
 * pipes open.
 */
const OUTPUT_TIMEOUT_MS = 2_000

/** Sends a signal to a process, or to a process group if `pid` is negative. */
function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name)
  } catch {
    // The process has already exited, or belongs to another user.
  }
}

/** The `setpriv` command prefix. Detected when the first instance starts. */
let setpriv: readonly string[] | undefined

const EXIT_POLL_INTERVAL_MS = 20
