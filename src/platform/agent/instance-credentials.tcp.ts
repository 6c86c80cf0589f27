import type { Socket } from 'node:net'
import { isSliceUser } from '../isolation/index.ts'
import { credentialKeyOf } from '../state/generations.ts'
import { versionsIn } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { unfinishedTasks } from '../state/task-record.ts'
import { isInstanceToken, isServiceOwner, verifyInstanceToken } from './instance-token.ts'
import { cachedSocketOwner, findSocketOwner, type SocketOwner } from './socket-owner.disk.ts'

type InstanceCredentialsOptions = {
  readonly state: PlatformState
  /** Reports whether this node has learned the cluster's instances since it started. */
  readonly isKnown: () => boolean
  /** Reports whether this node may still run an instance of the blueprint. */
  readonly mayRun: (blueprint: string) => boolean
  /** Reports whether instances may be running on this node as separate OS users. */
  readonly hasSliceUsers: () => boolean
}

/** Identifies requests from instances by their token or by the owner of their socket. */
export class InstanceCredentials {
  readonly #options: InstanceCredentialsOptions

  constructor(options: InstanceCredentialsOptions) {
    this.#options = options
  }

  /**
   * Returns the blueprint or service that owns an instance token, or undefined for any other token.
   */
  ownerOf(token: string): string | undefined {
    const { records } = this.#options.state
    if (records.key === undefined) return undefined
    const owner = verifyInstanceToken(
      (it) => Buffer.from(credentialKeyOf(it, records), 'hex'),
      token,
    )
    return owner !== undefined && this.#isInUse(owner) ? owner : undefined
  }

  /** A deleted blueprint's token works only until its instances and tasks have shut down. */
  #isInUse(owner: string): boolean {
    const { blueprints, assignments, tasks } = this.#options.state.records
    if (blueprints.has(owner) || isServiceOwner(owner) || assignments.has(owner)) return true
    const hasTask = unfinishedTasks(tasks).some(({ blueprint }) => blueprint === owner)
    return hasTask || this.#options.mayRun(owner)
  }

  /**
   * Reports whether any version of the blueprint that may have instances requires the repository
   * service, which runs inside the node.
   */
  requiresRepository(blueprint: string): boolean {
    const { blueprints, services } = this.#options.state.records
    const record = blueprints.get(blueprint)?.record
    if (record === undefined) return false
    return versionsIn(record).some(({ requires }) =>
      requires.some(({ service }) => services.get(service)?.record.isInside),
    )
  }

  /**
   * Reports whether the token looks like an instance token that this node cannot verify yet,
   * because it is still starting.
   */
  mayOwnLater(token: string): boolean {
    return !this.#options.isKnown() && isInstanceToken(token)
  }

  /**
   * Reports whether a connection comes from an instance on this machine, based on the OS user of
   * the peer process. A local peer whose user cannot be determined counts as an instance. Always
   * false if slices have no separate users: instances then have the same permissions as any local
   * program. Returns undefined if the owner is not cached; call `findIsInstance` in that case.
   */
  isInstance(socket: Socket): boolean | undefined {
    if (!this.#options.hasSliceUsers()) return false
    const owner = cachedSocketOwner(socket)
    return owner === undefined ? undefined : mayBeInstance(owner)
  }

  /** Reports the same as `isInstance`, but looks up the socket's owner if it is not cached. */
  async findIsInstance(socket: Socket): Promise<boolean> {
    return this.isInstance(socket) ?? mayBeInstance(await findSocketOwner(socket))
  }
}

/**
 * Reports whether a socket's owner could be an instance. Fails closed: otherwise an instance could
 * gain the permissions of local programs by closing its socket before the response, by using a
 * redirected port, or while the node is out of file descriptors.
 */
function mayBeInstance(owner: SocketOwner): boolean {
  if (typeof owner === 'number') return isSliceUser(owner)
  return owner !== 'elsewhere'
}
