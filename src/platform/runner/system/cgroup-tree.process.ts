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
  /** Parent directory of the instances' cgroups. */
  readonly directory: string
  /**
   * Whether this is the machine's root cgroup, which is shared, and may have both processes and
   * controllers.
   */
  readonly #isRoot: boolean

  private constructor(directory: string, { isRoot }: { readonly isRoot: boolean }) {
    this.directory = directory
    this.#isRoot = isRoot
  }

  /**
   * Finds the tree that this process may manage: the machine's root cgroup if the process is in it,
   * or else the cgroup of its unit if that is delegated. Returns undefined otherwise, and without
   * cgroup v2.
   */
  static find(host: CgroupHost = THIS_HOST): CgroupTree | undefined {
    const ownGroup = host.ownGroup()
    if (ownGroup === undefined || !existsSync(join(host.mount, 'cgroup.controllers')))
      return undefined
    // A container's cgroup looks like the root from inside, but the real root has no cgroup.type.
    if (ownGroup === '/') {
      const isContainer = existsSync(join(host.mount, 'cgroup.type'))
      return isContainer ? undefined : new CgroupTree(host.mount, { isRoot: true })
    }
    const unit = unitOf(ownGroup)
    if (unit === undefined || !host.isDelegated(unit)) return undefined
    return new CgroupTree(join(host.mount, unit.group), { isRoot: false })
  }

  /** Returns the tree that a runner has already set up for this unit, without querying systemd. */
  static inUse(host: CgroupHost = THIS_HOST): CgroupTree | undefined {
    const unit = unitOf(host.ownGroup() ?? '/')
    const directory = unit && join(host.mount, unit.group)
    if (directory === undefined || !existsSync(join(directory, NODE_GROUP))) return undefined
    return new CgroupTree(directory, { isRoot: false })
  }

  /** Enables the available controllers, so that the instances' cgroups can have limits. */
  enableControllers(): void {
    const enabled = readControl(this.directory, 'cgroup.subtree_control').split(/\s/)
    const available = readControl(this.directory, 'cgroup.controllers').split(/\s/)
    const missing = CONTROLLERS.filter((it) => available.includes(it) && !enabled.includes(it))
    if (missing.length > 0 && !this.#isRoot) this.#moveProcessesToLeaf()
    for (const name of missing) writeControl(this.directory, 'cgroup.subtree_control', `+${name}`)
  }

  /**
   * Disables the controllers, so that systemd can start the next node. The instances' cgroups have
   * no limits until the controllers are enabled again.
   */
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

/** Returns the lowest memory limit of this process's cgroup and its ancestors, or infinity. */
export function cgroupMemoryLimitBytes(host: CgroupHost = THIS_HOST): number {
  const names = (host.ownGroup() ?? '').split('/')
  const limits = names.flatMap((_, index) => {
    const directory = join(host.mount, ...names.slice(0, index + 1))
    return ['memory.max', 'memory.high'].map((file) => Number(readControl(directory, file)))
  })
  // The filter drops missing files, which parse as 0, and the value `max`, which parses as NaN.
  return Math.min(...limits.filter((bytes) => bytes > 0))
}

/** Reads a cgroup file. Returns '' if the cgroup or the file's controller is missing. */
export function readControl(directory: string, file: string): string {
  try {
    return readFileSync(join(directory, file), 'utf8')
  } catch {
    return ''
  }
}

/** Writes a cgroup file, and reports whether the kernel accepted the value. */
export function writeControl(directory: string, file: string, value: number | string): boolean {
  try {
    writeFileSync(join(directory, file), `${value}`)
    return true
  } catch {
    return false
  }
}

export type CgroupHost = {
  /** Mount point of the cgroup hierarchy. */
  readonly mount: string
  /** Returns the path of this process's cgroup, relative to `mount`. */
  ownGroup(): string | undefined
  isDelegated(unit: Unit): boolean
}

type Unit = {
  readonly name: string
  readonly group: string
  /** Owner of the systemd user instance that started the unit. Undefined for a system unit. */
  readonly uid: string | undefined
}

/**
 * Returns the systemd unit that owns the cgroup `ownGroup`. That cgroup must be the unit's cgroup
 * or a direct child, such as `NODE_GROUP` or a `DelegateSubgroup=`.
 */
function unitOf(ownGroup: string): Unit | undefined {
  const names = ownGroup.split('/')
  const index = names.findLastIndex((name) => /\.(service|scope)$/.test(name))
  const name = names[index]
  const depthBelowUnit = names.length - 1 - index
  if (name === undefined || depthBelowUnit > 1) return undefined
  const uid = /\/user@(\d+)\.service(\/|$)/.exec(names.slice(0, index).join('/'))?.[1]
  // systemd puts an underscore before names that could clash with the kernel's files.
  return { name: name.replace(/^_/, ''), group: names.slice(0, index + 1).join('/'), uid }
}

const THIS_HOST: CgroupHost = {
  mount: '/sys/fs/cgroup',
  ownGroup: () => /^0::(.*)$/m.exec(readControl('/proc/self', 'cgroup'))?.[1],
  isDelegated({ name, group, uid }) {
    // systemd makes a unit's user the owner of its cgroup only when it delegates the cgroup.
    // Ownership proves nothing for root, or under a user's own systemd, so query systemd there.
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

/**
 * Timeout for systemctl, which normally responds in milliseconds. It is well below the 30 s after
 * which a node replaces a silent runner.
 */
const SYSTEMCTL_TIMEOUT_MS = 10_000
