/**
 * The calls with which a replica compares itself with the others and reads their copies. They
 * change nothing on the node that answers. Feature `record-repair`.
 *
 *     call     msgpack list of partition, hashes or null, keys
 *     answer   msgpack of `RangeDifferences` for hashes, else of `RepairData`
 */
import { Packr } from 'msgpackr'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import type { Engine } from '../../../storage/index.ts'
import { Calls } from '../../wire/calls.driver.ts'
import {
  blob,
  type Field,
  list,
  maybe,
  type PeerNetwork,
  REPAIR_CHANNEL,
  record,
  whole,
} from '../../wire/index.ts'
import { decodeEntry } from '../entry.ts'
import { PARTITION } from '../export-call.ts'
import type { ReplicaHost } from '../host/replica-host.driver.ts'
import { isKeyOf, RECORD } from '../key.ts'
import {
  areDifferencesOf,
  areHashesOf,
  ENGINE_KEY_BYTES_MAX,
  RANGE_DIFFERENCES,
  RANGE_HASHES,
} from '../range-codec.ts'
import {
  BOUNDS,
  compareRanges,
  coveredBy,
  decodeRecord,
  type RangeDifferences,
  type RangeHashes,
  type RepairData,
  windowOf,
  windowScan,
} from '../replica/index.ts'

export type RepairCallsOptions = {
  readonly network: PeerNetwork
  readonly host: ReplicaHost
  readonly engine: Engine
  /** Whether this node is a replica of the partition. */
  readonly isHeld: (partition: PartitionId) => boolean
}

/** An answer takes one scan of a window, on a disk that may be busy. */
const TIMEOUT_MS = 3_000

/** Open calls with one node; each holds a window in memory there. */
const CALLS_MAX = 16

export class RepairCalls {
  readonly #options: RepairCallsOptions
  readonly #calls: Calls

  /** Answers the calls of other nodes from now on. */
  constructor(options: RepairCallsOptions) {
    this.#options = options
    this.#calls = new Calls({
      network: options.network,
      channel: REPAIR_CHANNEL,
      limits: { asked: CALLS_MAX, served: CALLS_MAX },
      serve: (_from, bytes) => {
        const call = decode(CALL, bytes)
        return call && this.#answer(call)
      },
    })
  }

  /** Undefined when the node does not answer, or is catching up. */
  async compare(
    peer: NodeId,
    partition: PartitionId,
    hashes: RangeHashes,
  ): Promise<RangeDifferences | undefined> {
    const answer = await this.#call(peer, { partition, hashes, keys: [] }, RANGE_DIFFERENCES)
    return answer && areDifferencesOf(partition, answer) ? answer : undefined
  }

  /** The same for the values of engine keys. */
  async read(
    peer: NodeId,
    partition: PartitionId,
    keys: readonly Uint8Array[],
  ): Promise<RepairData | undefined> {
    const answer = await this.#call(peer, { partition, hashes: undefined, keys }, REPAIR_DATA)
    return answer?.values.every(({ key }) => isKeyOf(partition, key)) ? answer : undefined
  }

  close(): void {
    this.#calls.close()
  }

  async #call<T>(peer: NodeId, call: RepairCall, answer: Field<T>): Promise<T | undefined> {
    const options = { timeoutMs: TIMEOUT_MS, decode: (bytes: Uint8Array) => decode(answer, bytes) }
    const called = await this.#calls.call(peer, packr.pack(CALL.pack(call)), options)
    return called.ok ? called.value : undefined
  }

  async #answer({ partition, hashes, keys }: RepairCall): Promise<Uint8Array> {
    const { host, engine, isHeld } = this.#options
    const replica = isHeld(partition) ? await host.replica(partition) : undefined
    const data = host.refusal() === undefined ? replica?.repairs.readForRepair(keys) : undefined
    if (data === undefined) throw new Error(`no complete replica of partition ${partition}`)
    if (hashes === undefined) return packr.pack(REPAIR_DATA.pack(data))
    const scan = windowScan(coveredBy(hashes), BOUNDS)
    const differences = compareRanges(hashes, windowOf(scan, await engine.scan(scan)))
    return packr.pack(RANGE_DIFFERENCES.pack(differences))
  }
}

type RepairCall = {
  readonly partition: PartitionId
  readonly hashes: RangeHashes | undefined
  readonly keys: readonly Uint8Array[]
}

const packr = new Packr({ useRecords: false })

const engineKey = blob(ENGINE_KEY_BYTES_MAX)

const CALL = record<RepairCall>(
  { partition: PARTITION, hashes: maybe(RANGE_HASHES, undefined), keys: list(engineKey) },
  ({ partition, hashes, keys }) =>
    keys.every((key) => isKeyOf(partition, key)) && (!hashes || areHashesOf(partition, hashes)),
)

type StoredValue = RepairData['values'][number]

const REPAIR_DATA = record<RepairData>({
  at: record<Version>({ epoch: whole(0), seq: whole(0) }),
  values: list(
    record<StoredValue>(
      { key: engineKey, value: maybe(blob(Number.POSITIVE_INFINITY), undefined) },
      isWellFormed,
    ),
  ),
})

/** Throws for a value that is neither absent, damaged, nor what its key is for. */
function isWellFormed({ key, value }: StoredValue): boolean {
  if (value === undefined || value.length === 0) return true
  return (key[0] === RECORD ? decodeRecord(value) : decodeEntry(value)).version.seq > 0
}

function decode<T>(field: Field<T>, bytes: Uint8Array): T | undefined {
  try {
    return field.unpack(packr.unpack(bytes))
  } catch {
    return undefined
  }
}
