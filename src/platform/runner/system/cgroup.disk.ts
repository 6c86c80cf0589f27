/** Resource limits for a program and its children. See the kernel's `admin-guide/cgroup-v2`. */
import { mkdirSync, readdirSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'
import { type CgroupTree, readControl, writeControl } from './cgroup-tree.process.ts'

/** The cgroup of one instance. */
export class Cgroup {
  readonly #path: string
  readonly #memoryBytes: number
  /**
   * The OOM kill count at creation. It is above 0 only if an earlier process's cgroup had to be
   * reused.
   */
  #initialOomKills: number
  #weight = DEFAULT_WEIGHT
  #countsAllMemory: boolean

  /** Creates the cgroup. Returns undefined if the runner is not allowed to. */
  static make(tree: CgroupTree, name: string, memoryBytes: number): Cgroup | undefined {
    const path = join(tree.directory, name)
    try {
      mkdirSync(path, { recursive: true })
    } catch {
      return undefined
    }
    return new Cgroup(path, memoryBytes)
  }

  /** Removes the cgroups left by a previous runner, and kills their processes. */
  static removeAll({ directory }: CgroupTree, prefix: string): void {
    for (const name of readdirSync(directory).filter((name) => name.startsWith(prefix))) {
      writeControl(join(directory, name), 'cgroup.kill', 1)
      removeIfEmpty(join(directory, name))
    }
  }

  private constructor(path: string, memoryBytes: number) {
    this.#path = path
    this.#memoryBytes = memoryBytes
    this.#initialOomKills = this.#oomKills
    this.#countsAllMemory = this.#writeLimits()
  }

  /**
   * Moves `pid` into the cgroup, and reports whether that succeeded. Future children inherit it.
   */
  addProcess(pid: number): boolean {
    return this.#write('cgroup.procs', pid)
  }

  /** Lowers or restores the cgroup's CPU weight. Returns false without the CPU controller. */
  yield(isYielding: boolean): boolean {
    this.#weight = isYielding ? YIELDING_WEIGHT : DEFAULT_WEIGHT
    return this.#write('cpu.weight', this.#weight)
  }

  /**
   * Rewrites the limits if they were lost. Call it regularly: the cgroup loses them whenever its
   * tree disables the controllers.
   */
  restoreLimits(): void {
    const hasMemoryLimit = /^\d/.test(this.#read('memory.max'))
    if (hasMemoryLimit) return
    this.#countsAllMemory = false
    this.#initialOomKills = 0
    this.#writeLimits()
  }

  /**
   * Memory usage, excluding reclaimable file cache. Undefined if the memory controller was ever
   * disabled, since the kernel does not count earlier allocations.
   */
  get memoryBytes(): number | undefined {
    if (!this.#countsAllMemory) return undefined
    const cached = parseCounter(this.#read('memory.stat'), 'inactive_file')
    return Math.max(Number(this.#read('memory.current')) - cached, 0)
  }

  get countsAllMemory(): boolean {
    return this.#countsAllMemory
  }

  get cpuMs(): number {
    return Math.round(parseCounter(this.#read('cpu.stat'), 'usage_usec') / 1_000)
  }

  /**
   * Whether the OOM killer has killed a process in the cgroup, normally for exceeding the memory
   * limit.
   */
  get hasOverrun(): boolean {
    if (this.#oomKills <= this.#initialOomKills) return false
    // `oom_kill` also counts kills when the machine runs out of memory, but `oom` does not.
    return parseCounter(this.#read('memory.events'), 'oom') > 0
  }

  /** Whether the cgroup contains a live process. */
  get isPopulated(): boolean {
    return this.#read('cgroup.events').includes('populated 1')
  }

  /** Kills all processes in the cgroup. Does nothing before Linux 5.14. */
  kill(): void {
    this.#write('cgroup.kill', 1)
  }

  /** Removes the cgroup, unless it still contains a process. */
  remove(): void {
    removeIfEmpty(this.#path)
  }

  get #oomKills(): number {
    return parseCounter(this.#read('memory.events'), 'oom_kill')
  }

  /** Writes all limits, and reports whether the kernel accepted the memory limit. */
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

/** Parses the line `<name> <number>` of a cgroup file. Returns 0 if the line is missing. */
function parseCounter(text: string, name: string): number {
  return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1] ?? 0)
}

/** Default CPU weight, which the node's cgroup also has. */
const DEFAULT_WEIGHT = 100

/** Reduced CPU weight. It matches the share that niceness gives an instance without a cgroup. */
const YIELDING_WEIGHT = 10
