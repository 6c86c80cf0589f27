/** Repairs a part of this node's replica of a partition from the other replicas. */
import { compareBytes } from '../../../base/bytes.ts'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import { compareWriteVersions, VERSION_NONE } from '../../../base/write-version.ts'
import type { Engine } from '../../../storage/index.ts'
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

/** The other replica may be a few writes ahead; they arrive here within this many pauses. */
const PAUSES_MAX = 10
const PAUSE_MS = 20

export class WindowRepair {
  /** Values that were replaced, added or removed here. */
  repaired = 0
  /** Whether every other replica has answered every call, and its answer could be used. */
  isCompared = true
  readonly #options: WindowRepairOptions

  constructor(options: WindowRepairOptions) {
    this.#options = options
  }

  /** Takes the entries of the window that another replica has in a newer version, or alone. */
  async compare(own: KeyWindow): Promise<void> {
    for (const peer of this.#options.peers) {
      if (!(await this.#compareWith(peer, own))) this.isCompared = false
    }
  }

  /** Replaces a damaged entry or record. Returns false when it is still damaged. */
  async replace(key: Uint8Array): Promise<boolean> {
    const { partition, calls, peers } = this.#options
    if (!this.#isDamaged(key)) return true
    const answers = await Promise.all(peers.map((peer) => calls.read(peer, partition, [key])))
    const found = answers.filter((data) => data !== undefined)
    for (const data of found) await this.#apply({ ...data, isAbsentEverywhere: false })
    // The damage may be in the key itself, which then names nothing.
    const [first] = found
    const isAbsent = found.length === peers.length && found.every((data) => this.#lacks(data))
    if (first !== undefined && isAbsent) await this.#apply({ ...first, isAbsentEverywhere: true })
    return !this.#isDamaged(key)
  }

  async #compareWith(peer: NodeId, own: KeyWindow): Promise<boolean> {
    const { partition, calls } = this.#options
    // The other replica ends early when it has more entries here than fit its window.
    for (let start = own.start; compareBytes(start, own.end) < 0; ) {
      const rest = { start, end: own.end, entries: entriesIn(own, { start, end: own.end }) }
      const answer = await calls.compare(peer, partition, hashRanges(rest, BOUNDS.rangeEntries))
      if (answer === undefined || compareBytes(answer.end, start) <= 0) return false
      const newer = answer.windows.flatMap((theirs) => differencesOf(own, theirs)).filter(isNewer)
      while (newer.length > 0) {
        const keys = takeBatch(newer, BOUNDS.pageBytes).map(({ key }) => key)
        const data = await calls.read(peer, partition, keys)
        if (!data || !(await this.#apply({ ...data, isAbsentEverywhere: false }))) return false
      }
      start = answer.end
    }
    return true
  }

  /** False when the two logs do not meet, or the disk is full. */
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

  /** Whether the replica that sent `data` lacks the damaged key, and not just because it lags. */
  #lacks(data: RepairData): boolean {
    return this.#plan({ ...data, isAbsentEverywhere: true })?.[0]?.kind === 'delete'
  }

  #plan(request: RepairRequest) {
    const { partition, host } = this.#options
    return host.opened(partition)?.repairs.planRepair(request)
  }

  #isDamaged(key: Uint8Array): boolean {
    return readOrEmpty((key) => this.#options.engine.get(key), key)?.length === 0
  }
}

function isNewer({ ours, theirs }: Difference): boolean {
  return compareWriteVersions(theirs?.version ?? VERSION_NONE, ours?.version ?? VERSION_NONE) > 0
}
