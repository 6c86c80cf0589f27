import type { Condition, Version } from '../../base/port.ts'
import { isSameVersion } from '../../base/write-version.ts'
import type { RecordKey } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'

/** Delay before a fetch is announced to other nodes. Most fetches finish sooner. */
const ANNOUNCE_AFTER_MS = 250
/** Renewal interval. It is well below `LEASE_TIMEOUT_MS`, which allows for slow writes. */
const RENEW_MS = 2_000

/** Interval at which a waiting node polls another node's lease. */
const POLL_INTERVAL_MS = 100

/** Time without a renewal after which a lease's node counts as crashed or unreachable. */
const LEASE_TIMEOUT_MS = 10_000

/** Wait limit, after which this node fetches too. Gradle times out after 30 s without data. */
const WAIT_MS_MAX = 20_000

const EMPTY_VALUE = new Uint8Array()

export type FetchLeasesParts = {
  readonly store: ArtifactStore
  readonly sleep: (ms: number) => Promise<void>
}

/**
 * Lets one node fetch a file while the others wait for its copy. No clocks are compared: a lease is
 * alive while its version keeps changing. On any failure, each node fetches the file itself.
 */
export class FetchLeases {
  readonly #parts: FetchLeasesParts

  constructor(parts: FetchLeasesParts) {
    this.#parts = parts
  }

  /**
   * Runs `fetch` under a lease. If another node holds the lease, waits for it first. If that node
   * releases it in time, returns `may-be-here` without fetching, since the node has probably stored
   * the file.
   */
  async share<Outcome>(
    place: RecordKey,
    fetch: () => Promise<Outcome>,
  ): Promise<Outcome | 'may-be-here'> {
    const waitResult = await this.#wait(place)
    if (waitResult === 'may-be-here') return waitResult
    const lease = { isHeld: true, written: Promise.resolve(waitResult) }
    void this.#announceAndRenew(place, lease)
    try {
      return await fetch()
    } finally {
      lease.isHeld = false
      const version = await lease.written
      if (version !== undefined) await this.#remove(place, version)
    }
  }

  /**
   * Waits for another node's lease. Returns `may-be-here` if it was released, the new lease version
   * after a takeover from a dead node, and otherwise undefined.
   */
  async #wait(place: RecordKey): Promise<Version | undefined | 'may-be-here'> {
    const { store, sleep } = this.#parts
    let lastVersion: Version | undefined
    let unrenewedMs = 0
    for (let waitedMs = 0; waitedMs < WAIT_MS_MAX; waitedMs += POLL_INTERVAL_MS) {
      const found = await store.tree.get(place.partitionKey, keyOf(place))
      if (!found.ok) return undefined
      if (found.value === undefined) {
        const wasReleased = lastVersion !== undefined
        return wasReleased ? 'may-be-here' : undefined
      }
      const { version } = found.value
      const isUnchanged = lastVersion !== undefined && isSameVersion(lastVersion, version)
      unrenewedMs = isUnchanged ? unrenewedMs + POLL_INTERVAL_MS : 0
      lastVersion = version
      if (unrenewedMs >= LEASE_TIMEOUT_MS) {
        const newVersion = await this.#write(place, version)
        if (newVersion !== undefined) return newVersion
      }
      await sleep(POLL_INTERVAL_MS)
    }
    return undefined
  }

  /** Writes the lease after `ANNOUNCE_AFTER_MS`, and renews it until release or a failed write. */
  async #announceAndRenew(place: RecordKey, lease: Lease): Promise<void> {
    await this.#parts.sleep(ANNOUNCE_AFTER_MS)
    while (lease.isHeld) {
      lease.written = lease.written.then((version) => this.#write(place, version ?? 'absent'))
      if ((await lease.written) === undefined) return
      await this.#parts.sleep(RENEW_MS)
    }
  }

  async #write(place: RecordKey, condition: Condition): Promise<Version | undefined> {
    const { store } = this.#parts
    const written = await store.write(store.tree, place.partitionKey, [
      { kind: 'put', sortKey: keyOf(place), value: EMPTY_VALUE, condition },
    ])
    return written.ok ? written.value.version : undefined
  }

  async #remove(place: RecordKey, condition: Version): Promise<void> {
    const { store } = this.#parts
    await store.write(store.tree, place.partitionKey, [
      { kind: 'delete', sortKey: keyOf(place), condition },
    ])
  }
}

/** This node's lease. `written` resolves with its stored version, or undefined if it has none. */
type Lease = { isHeld: boolean; written: Promise<Version | undefined> }

/**
 * Returns the lease's key in the tree space. It cannot clash with a directory, whose name never
 * contains a colon.
 */
function keyOf({ path }: RecordKey): string {
  return `fetch:${path}`
}
