/** Repairs part of this node's replica of a partition from the other replicas. */
import { compareBytes } from '../../../base/bytes.ts'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import { compareWriteVersions, VERSION_NONE } from '../../../base/write-version.ts'
import type { Engine } from '../../../storage/index.ts'
import { isDamagedValue } from '../entry.ts'
import type { ReplicaHost } from '../host/replica-host.driver.ts'
import {
  BOUNDS,
  type Difference,
  differencesOf,
  entriesIn,
  hashRanges,
  type KeyWindow,
  type RepairData,
  type RepairRequest,
  readOrEmpty,
  takeBatch,
} from '../replica/index.ts'
import type { RepairCalls } from './repair-calls.driver.ts'

export type WindowRepairOptions = {
  readonly partition: PartitionId
  readonly host: ReplicaHost
  readonly engine: Engine
  readonly calls: RepairCalls
  /** The other replicas. */
  readonly peers: readonly NodeId[]
}

/**
 * Maximum number of pauses while the local log catches up with a peer, which may be a few writes
 * ahead.
 */
const PAUSES_MAX = 10
const PAUSE_MS = 20

export class WindowRepair {
  /** Number of local values that were replaced, added or removed. */
  repaired = 0
  /**
   * False once a comparison with any other replica has failed, or its result could not be applied.
   */
  isCompared = true
  readonly #options: WindowRepairOptions

  constructor(options: WindowRepairOptions) {
    this.#options = options
  }

  /** Copies the entries in the window that are newer on another replica or missing locally. */
  async compare(localWindow: KeyWindow): Promise<void> {
    for (const peer of this.#options.peers) {
      const isCompared = await this.#compareWith(peer, localWindow)
      if (!isCompared) this.isCompared = false
    }
  }

  /** Replaces a damaged entry or record. Returns false when it is still damaged. */
  async replace(key: Uint8Array): Promise<boolean> {
    const { partition, calls, peers } = this.#options
    if (!this.#isDamaged(key)) return true
    const responses = await Promise.all(peers.map((peer) => calls.read(peer, partition, [key])))
    const peerData = responses.filter((data) => data !== undefined)
    for (const data of peerData) await this.#apply({ ...data, isAbsentEverywhere: false })
    // If the key itself is damaged, no other replica has it, and the local value is deleted.
    const [first] = peerData
    const isAbsentOnAllPeers =
      peerData.length === peers.length && peerData.every((data) => this.#confirmsAbsence(data))
    if (first !== undefined && isAbsentOnAllPeers)
      await this.#apply({ ...first, isAbsentEverywhere: true })
    return !this.#isDamaged(key)
  }

  async #compareWith(peer: NodeId, localWindow: KeyWindow): Promise<boolean> {
    const { partition, calls } = this.#options
    // The peer covers only part of the range if it has more entries than fit in its window.
    let start = localWindow.start
    while (compareBytes(start, localWindow.end) < 0) {
      const remainingRange = { start, end: localWindow.end }
      const entries = entriesIn(localWindow, remainingRange)
      const hashes = hashRanges({ ...remainingRange, entries }, BOUNDS.rangeEntries)
      const response = await calls.compare(peer, partition, hashes)
      if (response === undefined || compareBytes(response.end, start) <= 0) return false
      const differences = response.windows.flatMap((theirs) => differencesOf(localWindow, theirs))
      const newer = differences.filter(isNewerOnPeer)
      while (newer.length > 0) {
        const keys = takeBatch(newer, BOUNDS.pageBytes).map(({ key }) => key)
        const data = await calls.read(peer, partition, keys)
        if (!data) return false
        const isApplied = await this.#apply({ ...data, isAbsentEverywhere: false })
        if (!isApplied) return false
      }
      start = response.end
    }
    return true
  }

  /**
   * Applies a peer's data. Returns false if the local replica cannot use the data even after a
   * short wait, usually because its log does not have the peer's version, or if the commit fails.
   */
  async #apply(request: RepairRequest): Promise<boolean> {
    const { partition, host } = this.#options
    for (let pauses = 0; pauses <= PAUSES_MAX; pauses++) {
      const operations = this.#plan(request)
      if (operations?.length === 0) return true
      if (operations !== undefined) {
        const outcome = await host.maintain(partition, { kind: 'repair', operations })
        if (outcome.ok) this.repaired += operations.length
        return outcome.ok
      }
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS))
    }
    return false
  }

  /**
   * Reports whether the damaged key is absent from the peer, and not just because the peer lags.
   */
  #confirmsAbsence(data: RepairData): boolean {
    const operations = this.#plan({ ...data, isAbsentEverywhere: true })
    return operations?.[0]?.kind === 'delete'
  }

  #plan(request: RepairRequest) {
    const { partition, host } = this.#options
    return host.opened(partition)?.repairs.planRepair(request)
  }

  #isDamaged(key: Uint8Array): boolean {
    return isDamagedValue(readOrEmpty((key) => this.#options.engine.get(key), key))
  }
}

function isNewerOnPeer({ ours, theirs }: Difference): boolean {
  return compareWriteVersions(theirs?.version ?? VERSION_NONE, ours?.version ?? VERSION_NONE) > 0
}
