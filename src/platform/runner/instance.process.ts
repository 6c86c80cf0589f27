import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, statSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { HealthCheck } from './health-check.driver.ts'
import { removeFiles, writeFiles } from './instance-files.process.ts'
import { LastOutput } from './last-output.ts'
import type { Listeners } from './listeners.tcp.ts'
import type { LogWriter } from './logs/log-writer.disk.ts'
import { environmentOf, type Ports, withPorts } from './placeholders.ts'
import { portsFor } from './port-choice.ts'
import { freePort } from './probe.tcp.ts'
import type { InstanceSpec } from './protocol.ts'
import type { Health, Usage } from './supervisor-messages.ts'
import { Cgroup } from './system/cgroup.disk.ts'
import type { CgroupTree } from './system/cgroup-tree.process.ts'
import { familyOf, type Identity, type ProcessEntry } from './system/family.ts'
import { putLast, weighSession } from './system/priority.process.ts'
import { listProcesses, memoryOf } from './system/process-table.process.ts'
import { setprivPrefix } from './system/setpriv.process.ts'

/** One process of an instance with its child processes, in a session of its own. */
export class InstanceProcess {
  readonly spec: InstanceSpec
  readonly #log: LogWriter
  /** Unique on this machine, whichever nodes it has. */
  readonly #name: string
  readonly #listeners: Listeners
  readonly #cgroups: CgroupTree | undefined
  #cgroup: Cgroup | undefined
  #child: ChildProcess | undefined
  #healthCheck: HealthCheck | undefined
  /** As it was seen last. */
  #family: readonly ProcessEntry[] = []
  #isUnwanted = false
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
   * Starts it on `before` if that is free, else on another port that is not in `taken`. Calls
   * `started`, and resolves with the reason when it has ended and nothing is left of it.
   */
  async run(
    before: number,
    taken: ReadonlySet<number>,
    started: (pid: number, ports: Ports) => void,
  ): Promise<string> {
    const { listen } = this.spec
    if (listen === undefined) return this.#run(before, taken, started)
    const sockets = await this.#listeners.join(listen)
    return this.#run(before, taken, started, sockets).finally(() => this.#listeners.leave(listen))
  }

  async #run(
    before: number,
    taken: ReadonlySet<number>,
    started: (pid: number, ports: Ports) => void,
    sockets: readonly number[] = [],
  ): Promise<string> {
    const { spec } = this
    const ports = await this.#choosePorts(before, taken)
    if (ports === undefined) return 'cannot start: all ports are in use'
    const reason = reasonNotToStart(spec)
    if (reason !== undefined) return reason
    try {
      await writeFiles(spec, ports)
      if (this.#isUnwanted) return 'was stopped before it started'
      return await this.#supervise(launch(spec, ports, sockets), ports, started)
    } finally {
      // What is left goes with the working directory.
      await removeFiles(spec).catch(() => undefined)
    }
  }

  async #choosePorts(before: number, taken: ReadonlySet<number>): Promise<Ports | undefined> {
    const port = await freePort(portsFor(this.#name, before, taken))
    if (port === undefined) return undefined
    const named: Record<string, number> = {}
    for (const name of this.spec.ports ?? []) {
      const used = new Set([...taken, port, ...Object.values(named)])
      const further = await freePort(portsFor(`${name}:${this.#name}`, 0, used))
      if (further === undefined) return undefined
      named[name] = further
    }
    return { port, named }
  }

  async #supervise(
    child: ChildProcess,
    ports: Ports,
    started: (pid: number, ports: Ports) => void,
  ): Promise<string> {
    this.#healthCheck = new HealthCheck(this.spec, ports)
    this.#child = child
    const ended = endOf(child)
    const output = new LastOutput()
    if (child.pid !== undefined) {
      this.#enclose(child.pid)
      started(child.pid, ports)
      for (const name of ['stdout', 'stderr'] as const) {
        child[name]?.on('data', (chunk: Buffer) => {
          this.#log.write(name, chunk)
          output.add(name, chunk)
        })
      }
    }
    const reason = await ended
    await this.#endRest()
    return output.outOfMemory(child) ?? reason
  }

  /** Undefined before its process has started. */
  async checkHealth(): Promise<Health | undefined> {
    return this.#healthCheck?.run(() => {
      return { pids: this.#family.map(({ pid }) => pid), cpuMs: this.usage.cpuMs }
    })
  }

  terminate(): void {
    this.#isUnwanted = true
    void this.#signal('SIGTERM')
  }

  kill(): void {
    this.#isUnwanted = true
    this.#isKilled = true
    this.#cgroup?.kill()
    void this.#signal('SIGKILL')
  }

  /** Finds what belongs to it in the table of all processes. Called once a second. */
  see(table: readonly ProcessEntry[]): readonly ProcessEntry[] {
    this.#cgroup?.restoreLimits()
    const pid = this.#pid
    const first = table.filter((entry) => entry.pid === pid || entry.group === pid)
    this.#family = familyOf([...this.#family, ...first], table)
    return this.#family
  }

  get usage(): Usage {
    return {
      memoryBytes: this.#cgroup?.memoryBytes ?? memoryOf(this.#family),
      cpuMs: this.#cgroup?.cpuMs ?? this.#family.reduce((sum, entry) => sum + entry.cpuMs, 0),
    }
  }

  /** Whether it has taken more memory than it may. */
  get hasOverrun(): boolean {
    if (this.#cgroup?.hasOverrun) return true
    return !this.#cgroup?.countsAllMemory && memoryOf(this.#family) > this.spec.memoryBytes
  }

  /**
   * Gives the node priority for processor time, or ends that. To be repeated, since the system may
   * put a change off.
   */
  yield(isYielding: boolean): void {
    const pid = this.#pid
    // The number of a process that has ended may be another one's.
    const hasEnded = this.#child?.exitCode !== null || this.#child.signalCode !== null
    if (pid === undefined || hasEnded || isYielding === this.#isYielding) return
    if (this.#cgroup?.yield(isYielding) || weighSession(pid, isYielding)) {
      this.#isYielding = isYielding
    }
  }

  get #pid(): number | undefined {
    return this.#child?.pid
  }

  #enclose(pid: number): void {
    const cgroup = this.#cgroups && Cgroup.make(this.#cgroups, this.#name, this.spec.memoryBytes)
    if (cgroup?.take(pid)) this.#cgroup = cgroup
    else cgroup?.remove()
    putLast(pid)
    this.yield(true)
  }

  /**
   * Signals all its current processes: after the program has ended, children in other sessions
   * could not be found.
   */
  async #signal(name: NodeJS.Signals): Promise<void> {
    const pid = this.#pid
    if (pid === undefined) return
    const family = await this.#listProcesses()
    signal(-pid, name)
    for (const entry of family) if (entry.group !== pid) signal(entry.pid, name)
  }

  async #listProcesses(): Promise<readonly ProcessEntry[]> {
    return this.see(await listProcesses().catch(() => []))
  }

  /**
   * Waits for processes that the program has left. After a request to stop they may finish until
   * `kill`.
   */
  async #endRest(): Promise<void> {
    const pid = this.#pid
    if (pid === undefined) return
    if (!this.#isUnwanted) this.kill()
    while ((await this.#listProcesses()).length > 0 || this.#cgroup?.isPopulated) {
      if (this.#isKilled) this.kill()
      await sleep(REST_MS)
    }
    this.#cgroup?.remove()
  }
}

/** Kills the processes in `known` and their descendants; resolves when they are gone. */
export async function endFamily(known: readonly Identity[]): Promise<void> {
  while (known.length > 0) {
    const family = familyOf(known, await listProcesses())
    if (family.length === 0) return
    for (const { pid } of family) signal(pid, 'SIGKILL')
    await sleep(REST_MS)
  }
}

function launch(spec: InstanceSpec, ports: Ports, sockets: readonly number[]): ChildProcess {
  const withPort = (text: string) => withPorts(text, ports)
  const env = Object.entries(environmentOf(spec, ports))
  if (sockets.length > 0) env.push(['LISTEN_FDS', `${sockets.length}`])
  setpriv ??= setprivPrefix()
  const [program = spec.command, ...args] = [...setpriv, spec.command, ...spec.args.map(withPort)]
  return spawn(program, args, {
    cwd: spec.cwd,
    env: Object.fromEntries(env),
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', ...sockets],
    // The system calls behind these also clear the groups, and with root's id its capabilities go.
    ...spec.user,
  })
}

/** Checked here, since the system's error would name the wrong file or come from `setpriv`. */
function reasonNotToStart({ command, cwd }: InstanceSpec): string | undefined {
  if (!existsSync(command)) return `cannot start: ${command} was not found`
  if (!statSync(cwd, { throwIfNoEntry: false })?.isDirectory()) {
    return `cannot start: there is no directory ${cwd}`
  }
  return undefined
}

function endOf(child: ChildProcess): Promise<string> {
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

/** Whether there was anybody to get it. */
function signal(pid: number, name: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, name)
  } catch {
    return false
  }
}

/** Found when the first instance starts. */
let setpriv: readonly string[] | undefined

const REST_MS = 20
