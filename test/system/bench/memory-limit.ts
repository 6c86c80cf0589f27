/** A cgroup that limits memory as a container does, without swap. Needs root. */
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'

const IS_V2 = existsSync('/sys/fs/cgroup/cgroup.controllers')

/** In version 1 the limits of this process stay in force. In version 2 its group can have no children. */
function parentDirectory(): string {
  if (IS_V2) return '/sys/fs/cgroup'
  const own = /^\d+:memory:(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))
  return join('/sys/fs/cgroup/memory', own?.[1] ?? '')
}

/** Returns why no limit can be set on this machine, or undefined if one can. */
export function missingMemoryLimit(): string | undefined {
  try {
    accessSync(parentDirectory(), constants.W_OK)
    return undefined
  } catch {
    return `it needs root, to make a cgroup in ${parentDirectory()}`
  }
}

export class MemoryLimit {
  readonly #directory = join(parentDirectory(), `aether-test-${process.pid}`)

  constructor(limitBytes: number) {
    mkdirSync(this.#directory)
    const [memory, swap] = IS_V2
      ? ['memory.max', 'memory.swap.max']
      : ['memory.limit_in_bytes', 'memory.swappiness']
    writeFileSync(join(this.#directory, memory), `${limitBytes}`)
    // The file is missing if the kernel has no swap.
    if (existsSync(join(this.#directory, swap))) writeFileSync(join(this.#directory, swap), '0')
  }

  /** Returns a command that starts `command` under the limit, from which Node then sizes its heap. */
  around(command: readonly string[]): string[] {
    const procs = join(this.#directory, 'cgroup.procs')
    return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', procs, ...command]
  }

  /** Removes the cgroup, whose processes must have ended. */
  remove(): void {
    rmdirSync(this.#directory)
  }
}
