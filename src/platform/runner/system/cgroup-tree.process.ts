/**
 * The part of the cgroup v2 hierarchy that a runner may manage: the group of its systemd unit, if
 * that has `Delegate=` (https://systemd.io/CGROUP_DELEGATION/).
 *
 *     aether.service/aether-node              the node and its runner
 *     aether.service/aether-1a2b3c4d-<id>     one for each instance
 *
 * A group either has processes or enables controllers for its children, never both. systemd starts
 * a node in the unit's group itself, and fails with status 219/CGROUP if controllers are enabled
 * there. So they are enabled only while a node is connected to the runner.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export class CgroupTree {
  /** The parent of the groups of instances. */
  readonly directory: string
  /** The root group of a machine may have both processes and controllers, and is shared. */
  readonly #isRoot: boolean

  private constructor(directory: string, isRoot: boolean) {
    this.directory = directory
    this.#isRoot = isRoot
  }

  /** Undefined without cgroup v2, and in a group that somebody else manages. */
  static find(host: CgroupHost = THIS_HOST): CgroupTree | undefined {
    const own = host.ownGroup()
    if (own === undefined || !existsSync(join(host.mount, 'cgroup.controllers'))) return undefined
    // The group of a container looks like the root from inside, but only the root has no type.
    if (own === '/') {
      const isContainer = existsSync(join(host.mount, 'cgroup.type'))
      return isContainer ? undefined : new CgroupTree(host.mount, true)
    }
    const unit = unitOf(own)
    if (unit === undefined || !host.isDelegated(unit)) return undefined
    return new CgroupTree(join(host.mount, unit.group), false)
  }

  /** The tree in which a runner has made room for this process, found without asking systemd. */
  static inUse(host: CgroupHost = THIS_HOST): CgroupTree | undefined {
    const unit = unitOf(host.ownGroup() ?? '/')
    const directory = unit && join(host.mount, unit.group)
    if (directory === undefined || !existsSync(join(directory, NODE_GROUP))) return undefined
    return new CgroupTree(directory, false)
  }

  /** Lets the groups of instances have limits, as far as the controllers are available. */
  enableControllers(): void {
    const enabled = readControl(this.directory, 'cgroup.subtree_control').split(/\s/)
    const available = readControl(this.directory, 'cgroup.controllers').split(/\s/)
    const missing = CONTROLLERS.filter((it) => available.includes(it) && !enabled.includes(it))
    if (missing.length > 0 && !this.#isRoot) this.#moveProcessesToLeaf()
    for (const name of missing) writeControl(this.directory, 'cgroup.subtree_control', `+${name}`)
  }

  /** Lets systemd start the next node. The groups of instances lose their limits meanwhile. */
  disableControllers(): void {
    if (this.#isRoot) return
    const change = CONTROLLERS.map((name) => `-${name}`).join(' ')
    writeControl(this.directory, 'cgroup.subtree_control', change)
  }

  #moveProcessesToLeaf(): void {
    const leaf = join(this.directory, NODE_GROUP)
    try {
      mkdirSync(leaf, { recursive: true })
    } catch {
      return
    }
    const pids = readControl(this.directory, 'cgroup.procs').split('\n').filter(Boolean)
    for (const pid of pids) writeControl(leaf, 'cgroup.procs', pid)
  }
}

/** The lowest memory limit of this process's group and those above it; infinite without one. */
export function cgroupMemoryLimitBytes(host: CgroupHost = THIS_HOST): number {
  const names = (host.ownGroup() ?? '').split('/')
  const limits = names.flatMap((_, at) => {
    const directory = join(host.mount, ...names.slice(0, at + 1))
    return ['memory.max', 'memory.high'].map((file) => Number(readControl(directory, file)))
  })
  return Math.min(...limits.filter((bytes) => bytes > 0))
}

/** Empty when the group, or the controller of that file, is not there. */
export function readControl(directory: string, file: string): string {
  try {
    return readFileSync(join(directory, file), 'utf8')
  } catch {
    return ''
  }
}

/** Whether the kernel has accepted the value. */
export function writeControl(directory: string, file: string, value: number | string): boolean {
  try {
    writeFileSync(join(directory, file), `${value}`)
    return true
  } catch {
    return false
  }
}

export type CgroupHost = {
  /** Where the hierarchy is mounted. */
  readonly mount: string
  /** The path of this process's group in it. */
  ownGroup(): string | undefined
  isDelegated(unit: Unit): boolean
}

type Unit = {
  readonly name: string
  readonly group: string
  /** The user whose own systemd has started it; undefined for a unit of the system. */
  readonly uid: string | undefined
}

/** The unit whose group is `own`, or its parent: `NODE_GROUP`, or a `DelegateSubgroup=`. */
function unitOf(own: string): Unit | undefined {
  const names = own.split('/')
  const at = names.findLastIndex((name) => /\.(service|scope)$/.test(name))
  const name = names[at]
  if (name === undefined || at < names.length - 2) return undefined
  const uid = /\/user@(\d+)\.service(\/|$)/.exec(names.slice(0, at).join('/'))?.[1]
  // systemd puts an underscore before names that could clash with the kernel's files.
  return { name: name.replace(/^_/, ''), group: names.slice(0, at + 1).join('/'), uid }
}

const THIS_HOST: CgroupHost = {
  mount: '/sys/fs/cgroup',
  ownGroup: () => /^0::(.*)$/m.exec(readControl('/proc/self', 'cgroup'))?.[1],
  isDelegated({ name, group, uid }) {
    // systemd gives the group to the user of a unit only when it delegates it. But root owns all
    // groups, and a user all those of their own systemd: there it has to be asked.
    const user = process.getuid?.()
    if (user !== 0 && uid === undefined) {
      return statSync(join(this.mount, group), { throwIfNoEntry: false })?.uid === user
    }
    const manager = uid === undefined ? '--system' : '--user'
    const { stdout } = spawnSync('systemctl', [manager, 'show', '--property=Delegate', name], {
      env: uid === undefined ? {} : { XDG_RUNTIME_DIR: `/run/user/${uid}` },
      encoding: 'utf8',
      timeout: SYSTEMCTL_TIMEOUT_MS,
    })
    return stdout?.trim() === 'Delegate=yes'
  },
}

const NODE_GROUP = 'aether-node'
const CONTROLLERS = ['memory', 'cpu']

/** systemd answers in milliseconds. A node replaces a runner that stays silent for 30 s. */
const SYSTEMCTL_TIMEOUT_MS = 10_000
