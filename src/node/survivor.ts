import type { ControlStore } from '../base/port.ts'
import { ok } from '../base/result.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'

/**
 * Lets a member that has started without a quorum load tokens and repositories from the control
 * state that it has applied. Their watches bring them up to date when the quorum is back.
 */
export class Survivor {
  /** The cluster's store, except that reads during `readLocally` ask no other node. */
  readonly control: ControlStore
  readonly #cluster: Cluster
  readonly #startMs = performance.now()
  #isReadingLocally = false

  constructor(cluster: Cluster) {
    const { control } = cluster
    this.#cluster = cluster
    this.control = {
      get: async (key) =>
        this.#isReadingLocally ? ok(control.applied.get(key)) : control.get(key),
      list: async (prefix) =>
        this.#isReadingLocally ? ok(control.applied.list(prefix)) : control.list(prefix),
      write: (operations, options) => control.write(operations, options),
      watch: (prefix, from) => control.watch(prefix, from),
    }
  }

  get isReadingLocally(): boolean {
    return this.#isReadingLocally
  }

  /** Whether this node is a member of a cluster with data, and has waited for it long enough. */
  isDue(): boolean {
    if (performance.now() - this.#startMs < PATIENCE_MS) return false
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

/** Nodes that run have met by then. An alert on the quorum should not miss a second scrape. */
const PATIENCE_MS = 10_000
