/**
 * Calls that a replica uses to compare itself with other replicas and to read their copies. They
 * change nothing on the responding node.
 *
 *     call       msgpack list of partition, hashes or null, keys
 *     response   msgpack of `RangeDifferences` if the call has hashes, otherwise of `RepairData`
 */
import { Packr } from 'msgpackr'
import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { slowTransferMs } from '../../../base/slow-link.ts'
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
import { decodeEntry, isDamagedValue } from '../entry.ts'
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
  /** Reports whether this node is a replica of the partition. */
  readonly hasLocalReplica: (partition: PartitionId) => boolean
}

/** Call timeout, apart from the transfer of a page. A response needs a scan of a busy disk. */
const TIMEOUT_MS = 3_000

/** Maximum number of open calls per peer. Each call holds a window in the peer's memory. */
const CALLS_MAX = 16

export class RepairCalls {
  readonly #options: RepairCallsOptions
  readonly #calls: Calls

  /** Starts serving the calls of other nodes. */
  constructor(options: RepairCallsOptions) {
    this.#options = options
    this.#calls = new Calls({
      network: options.network,
      channel: REPAIR_CHANNEL,
      limits: { pending: CALLS_MAX, served: CALLS_MAX },
      isBulk: true,
      serve: (_from, bytes) => {
        const call = decode(CALL, bytes)
        return call && this.#respond(call)
      },
    })
  }

  /** Compares ranges with a peer. Returns undefined if it does not respond or is catching up. */
  async compare(
    peer: NodeId,
    partition: PartitionId,
    hashes: RangeHashes,
  ): Promise<RangeDifferences | undefined> {
    const response = await this.#call(peer, { partition, hashes, keys: [] }, RANGE_DIFFERENCES)
    return response && areDifferencesOf(partition, response) ? response : undefined
  }

  /** Reads values from a peer. Returns undefined if it does not respond or is catching up. */
  async read(
    peer: NodeId,
    partition: PartitionId,
    keys: readonly Uint8Array[],
  ): Promise<RepairData | undefined> {
    const response = await this.#call(peer, { partition, hashes: undefined, keys }, REPAIR_DATA)
    return response?.values.every(({ key }) => isKeyOf(partition, key)) ? response : undefined
  }

  close(): void {
    this.#calls.close()
  }

  async #call<T>(peer: NodeId, call: RepairCall, responseField: Field<T>): Promise<T | undefined> {
    const options = {
      timeoutMs: TIMEOUT_MS + (call.keys.length > 1 ? slowTransferMs(BOUNDS.pageBytes) : 0),
      decode: (bytes: Uint8Array) => decode(responseField, bytes),
    }
    const outcome = await this.#calls.call(peer, packr.pack(CALL.pack(call)), options)
    return outcome.ok ? outcome.value : undefined
  }

  async #respond({ partition, hashes, keys }: RepairCall): Promise<Uint8Array> {
    const { host, engine, hasLocalReplica } = this.#options
    const replica = hasLocalReplica(partition) ? await host.replica(partition) : undefined
    const isServing = replica !== undefined && host.refusal() === undefined
    const data = isServing ? replica.repairs.readForRepair(keys) : undefined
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
  ({ partition, hashes, keys }) => {
    if (!keys.every((key) => isKeyOf(partition, key))) return false
    return !hashes || areHashesOf(partition, hashes)
  },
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

/**
 * Reports whether the value is absent, marked as damaged, or a valid record or entry as its key
 * requires. Throws if it cannot be decoded.
 */
function isWellFormed({ key, value }: StoredValue): boolean {
  if (value === undefined || isDamagedValue(value)) return true
  const { version } = key[0] === RECORD ? decodeRecord(value) : decodeEntry(value)
  return version.seq > 0
}

function decode<T>(field: Field<T>, bytes: Uint8Array): T | undefined {
  try {
    return field.unpack(packr.unpack(bytes))
  } catch {
    return undefined
  }
}
