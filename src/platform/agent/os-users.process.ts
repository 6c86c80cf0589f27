import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { errorMessage } from '../../base/text.ts'
import type { User } from '../isolation/index.ts'
import { isNamespaceOffered, NAMESPACE_OWNER, runAs } from '../isolation/user-namespace.process.ts'
import type { InstanceStatus } from '../runner/index.ts'
import { SliceUsers } from './users.disk.ts'

/** Decides whether this node runs slices as separate OS users, and provides those users. */
export class Isolation {
  /** Why slices cannot run as separate users. See `HostReport.withoutUsers`. */
  reasonForNone: string | undefined
  readonly #users: SliceUsers
  readonly #isInNamespace = isNamespaceOffered()
  #verification: Promise<void> | undefined

  /** `directory` is the node's data directory. */
  constructor(directory: string) {
    this.#users = new SliceUsers(directory)
    this.reasonForNone = reasonForNoUsers(directory)
  }

  get hasUsers(): boolean {
    return this.reasonForNone === undefined
  }

  /**
   * Tries the namespace, once. A node that has had users before does not, and so never falls back to
   * its own user: an application could cause the failure in order to become that user.
   */
  verify(): Promise<void> {
    this.#verification ??= this.#tryNamespace()
    return this.#verification
  }

  /** Returns the user of `<blueprint>.<slice>`, or undefined if it runs as the node's user. */
  async userOf(owner: string): Promise<User | undefined> {
    await this.verify()
    if (!this.hasUsers) return undefined
    const user = await this.#users.getOrCreate(owner)
    return this.#isInNamespace ? { ...user, isInNamespace: true } : user
  }

  /** Returns the instances that were started without isolation, and still run as the node's user. */
  exposedAmong(instances: readonly Pick<InstanceStatus, 'id' | 'pid' | 'state'>[]): string[] {
    if (!this.hasUsers) return []
    // A starting process has the node's user for a moment.
    const exposed = instances.filter(({ pid, state }) => state !== 'starting' && hasOwnUser(pid))
    return exposed.map(({ id }) => id)
  }

  async #tryNamespace(): Promise<void> {
    if (!this.hasUsers || !this.#isInNamespace || this.#users.wereAllocated) return
    await runAs(NAMESPACE_OWNER, { command: '/bin/true', args: [] }).catch((cause) => {
      this.reasonForNone = errorMessage(cause)
    })
  }
}

/**
 * Returns the reason why instances cannot run as separate OS users on a node with the data
 * directory `data`, or undefined if they can. Those users must be able to reach it and the program.
 */
export function reasonForNoUsers(data: string): string | undefined {
  if (process.platform !== 'linux') return 'running instances as separate OS users requires Linux'
  if (process.getuid?.() !== 0 && !isNamespaceOffered()) {
    return 'the node is not root, and cannot use the systemd unit aether-isolation.socket'
  }
  const paths = [process.execPath, import.meta.filename, data]
  const realPaths = paths.filter(existsSync).map((path) => realpathSync(path))
  for (const path of [...paths, ...realPaths]) {
    const directory = findInaccessibleAncestor(path)
    if (directory !== undefined) return `other users cannot access ${directory}`
  }
  return undefined
}

/** Returns the nearest directory above `path` that other users cannot enter, if any. */
function findInaccessibleAncestor(path: string): string | undefined {
  const parent = dirname(path)
  if ((statSync(parent).mode & OTHERS_EXECUTE_BIT) === 0) return parent
  const isRoot = parent === dirname(parent)
  return isRoot ? undefined : findInaccessibleAncestor(parent)
}

const OTHERS_EXECUTE_BIT = 0o001

/** Reports whether a process runs as the same user as this one. */
function hasOwnUser(pid: number | undefined): boolean {
  try {
    return readFileSync(`/proc/${pid}/status`, 'latin1').includes(`\nUid:\t${process.getuid?.()}\t`)
  } catch {
    return false
  }
}
