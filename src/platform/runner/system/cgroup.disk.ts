/** Limits a program and its child processes: the kernel's `admin-guide/cgroup-v2`. */
import { mkdirSync, readdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { type CgroupTree, readControl, writeControl } from './cgroup-tree.process.ts'

/** The control group of one instance. */
export class Cgroup {
  readonly #path: string
  readonly #memoryBytes: number
  /**
   * The OOM kills of an earlier process that had this group, if it could not be removed in between.
   */
  #oldKills: number
  #weight = USUAL_WEIGHT
  #countsAllMemory: boolean

  /** Undefined when the runner may not create it. */
  static make(tree: CgroupTree, name: string, memoryBytes: number): Cgroup | undefined {
    const path = join(tree.directory, name)
    try {
      mkdirSync(path, { recursive: true })
    } catch {
      return undefined
    }
    return new Cgroup(path, memoryBytes)
  }

  /** Removes groups that another runner has left, and kills their processes. */
  static removeAll({ directory }: CgroupTree, prefix: string): void {
    for (const name of readdirSync(directory).filter((name) => name.startsWith(prefix))) {
      writeControl(join(directory, name), 'cgroup.kill', 1)
      removeIfEmpty(join(directory, name))
    }
  }

  private constructor(path: string, memoryBytes: number) {
    this.#path = path
    this.#memoryBytes = memoryBytes
    this.#oldKills = this.#kills
    this.#countsAllMemory = this.#writeLimits()
  }

  /** Whether `pid`, with all that it starts from now on, is in it. */
  take(pid: number): boolean {
    return this.#write('cgroup.procs', pid)
  }

  /** Gives other groups priority for processor time, or ends that. False without the controller. */
  yield(isYielding: boolean): boolean {
    this.#weight = isYielding ? YIELDING_WEIGHT : USUAL_WEIGHT
    return this.#write('cpu.weight', this.#weight)
  }

  /** Call it regularly: the group loses its limits whenever its tree disables the controllers. */
  restoreLimits(): void {
    if (/^\d/.test(this.#read('memory.max'))) return
    this.#countsAllMemory = false
    this.#oldKills = 0
    this.#writeLimits()
  }

  /**
   * Without the file cache that the kernel can drop. Undefined once the group has been without the
   * memory controller, since the kernel does not count what was allocated before.
   */
  get memoryBytes(): number | undefined {
    if (!this.#countsAllMemory) return undefined
    const cached = numberIn(this.#read('memory.stat'), 'inactive_file')
    return Math.max(Number(this.#read('memory.current')) - cached, 0)
  }

  get countsAllMemory(): boolean {
    return this.#countsAllMemory
  }

  get cpuMs(): number {
    return Math.round(numberIn(this.#read('cpu.stat'), 'usage_usec') / 1_000)
  }

  /** Whether the kernel has ended a process for its memory. */
  get hasOverrun(): boolean {
    return this.#kills > this.#oldKills
  }

  /** Whether a process is in it that lives. */
  get isPopulated(): boolean {
    return this.#read('cgroup.events').includes('populated 1')
  }

  /** Kills all in it. Before Linux 5.14 this does nothing. */
  kill(): void {
    this.#write('cgroup.kill', 1)
  }

  /** Does nothing while a process is in it. */
  remove(): void {
    removeIfEmpty(this.#path)
  }

  get #kills(): number {
    return numberIn(this.#read('memory.events'), 'oom_kill')
  }

  /** Whether the kernel limits the memory. */
  #writeLimits(): boolean {
    this.#write('cpu.weight', this.#weight)
    this.#write('memory.oom.group', 1)
    this.#write('memory.swap.max', 0)
    return this.#write('memory.max', this.#memoryBytes)
  }

  #read(file: string): string {
    return readControl(this.#path, file)
  }

  #write(file: string, value: number): boolean {
    return writeControl(this.#path, file, value)
  }
}

function removeIfEmpty(path: string): void {
  try {
    rmdirSync(path)
  } catch {
    // The next runner tries again.
  }
}

function numberIn(text: string, name: string): number {
  return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1] ?? 0)
}

/** The weight of the node's control group. */
const USUAL_WEIGHT = 100

/** The same share that its niceness gives an instance elsewhere. */
const YIELDING_WEIGHT = 10
