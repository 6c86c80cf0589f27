import type { Condition, Version } from '../../base/port.ts'
import { isSameVersion } from '../../base/write-version.ts'
import type { RecordKey } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'

/** A fetch that takes longer is announced to other nodes. Most are over by then. */
const ANNOUNCE_AFTER_MS = 250
const RENEW_MS = 2_000

/** While another node fetches a file, this one polls whether it is here. */
const POLL_INTERVAL_MS = 100

/** The node that fetched has died, or is cut off. */
const SILENCE_MS_MAX = 10_000

/**
 * Clients give up after 30 seconds without a byte. Until then a second fetch is the better choice.
 */
const WAIT_MS_MAX = 20_000

const NOTHING = new Uint8Array()

export type FetchLeasesParts = {
  readonly store: ArtifactStore
  readonly sleep: (ms: number) => Promise<void>
}

/**
 * Lets one node fetch a file while others wait for its copy. No clocks are compared: a lease is
 * alive while its version changes. If anything goes wrong, each node fetches for itself.
 */
export class FetchLeases {
  readonly #parts: FetchLeasesParts

  constructor(parts: FetchLeasesParts) {
    this.#parts = parts
  }

  /**
   * Does `fetch`, unless another node is at it; then its outcome is that there may be a copy now.
   */
  async share<Outcome>(
    place: RecordKey,
    fetch: () => Promise<Outcome>,
  ): Promise<Outcome | 'may-be-here'> {
    const waited = await this.#wait(place)
    if (waited === 'may-be-here') return waited
    const lease = { isHeld: true, written: Promise.resolve(waited) }
    void this.#renew(place, lease)
    try {
      return await fetch()
    } finally {
      lease.isHeld = false
      const version = await lease.written
      if (version !== undefined) await this.#remove(place, version)
    }
  }

  /** Returns a dead node's lease that was taken over; undefined when there is none to take. */
  async #wait(place: RecordKey): Promise<Version | undefined | 'may-be-here'> {
    const { store, sleep } = this.#parts
    let last: Version | undefined
    let silenceMs = 0
    for (let waitedMs = 0; waitedMs < WAIT_MS_MAX; waitedMs += POLL_INTERVAL_MS) {
      const found = await store.tree.get(place.partitionKey, keyOf(place))
      if (!found.ok) return undefined
      if (found.value === undefined) return last === undefined ? undefined : 'may-be-here'
      const { version } = found.value
      silenceMs =
        last !== undefined && isSameVersion(last, version) ? silenceMs + POLL_INTERVAL_MS : 0
      last = version
      if (silenceMs >= SILENCE_MS_MAX) {
        const taken = await this.#write(place, version)
        if (taken !== undefined) return taken
      }
      await sleep(POLL_INTERVAL_MS)
    }
    return undefined
  }

  async #renew(place: RecordKey, lease: Lease): Promise<void> {
    await this.#parts.sleep(ANNOUNCE_AFTER_MS)
    while (lease.isHeld) {
      lease.written = lease.written.then((before) => this.#write(place, before ?? 'absent'))
      if ((await lease.written) === undefined) return
      await this.#parts.sleep(RENEW_MS)
    }
  }

  async #write(place: RecordKey, condition: Condition): Promise<Version | undefined> {
    const { store } = this.#parts
    const written = await store.write(store.tree, place.partitionKey, [
      { kind: 'put', sortKey: keyOf(place), value: NOTHING, condition },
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

type Lease = { isHeld: boolean; written: Promise<Version | undefined> }

/** Beside the directories below this one; no name contains a colon. */
function keyOf({ path }: RecordKey): string {
  return `fetch:${path}`
}
