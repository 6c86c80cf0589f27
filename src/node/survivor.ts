import type { FollowedControl } from '../base/control-follower.ts'
import { ok } from '../base/result.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'

/**
 * Lets a member that started without a quorum load tokens and repositories from its local copy of
 * the control state. Watches bring them up to date when the quorum returns.
 */
export class Survivor {
  /**
   * The lease's control store, except that reads during `readLocally` use only the local copy.
   */
  readonly control: FollowedControl
  readonly #cluster: Cluster
  readonly #startMs = performance.now()
  #isReadingLocally = false

  constructor(cluster: Cluster) {
    const { control, lease } = cluster
    this.#cluster = cluster
    this.control = {
      applied: control.applied,
      get: async (key) =>
        this.#isReadingLocally ? ok(control.applied.get(key)) : control.get(key),
      list: async (prefix) =>
        this.#isReadingLocally ? ok(control.applied.list(prefix)) : control.list(prefix),
      write: (operations, options) => lease.control.write(operations, options),
      watch: (prefix, from) => lease.control.watch(prefix, from),
    }
  }

  get isReadingLocally(): boolean {
    return this.#isReadingLocally
  }

  /**
   * Reports whether to fall back to local reads: the node is a member of a cluster with data, and
   * has waited long enough for a quorum.
   */
  shouldReadLocally(): boolean {
    if (performance.now() - this.#startMs < QUORUM_WAIT_MS) return false
    const { hasQuorum, partitions, members, self } = this.#cluster.members.status()
    return !hasQuorum && partitions !== undefined && members.some(({ id }) => id === self)
  }

  async readLocally(work: () => Promise<void>): Promise<void> {
    this.#isReadingLocally = true
    try {
      await work()
    } finally {
      this.#isReadingLocally = false
    }
  }
}

/**
 * Time to wait for a quorum before reading locally. Running nodes find each other sooner. The wait
 * is short because no token is accepted until it ends, so an authenticated monitor cannot report
 * the lost quorum during that time.
 */
const QUORUM_WAIT_MS = 10_000
