import type { NodeId } from '../../base/ids.ts'
import type { Stalls } from '../../base/stalls.ts'
import { FIRST_LEVEL } from '../feature.ts'
import {
  type Field,
  type Fields,
  flag,
  list,
  MalformedError,
  maybe,
  node,
  record,
  whole,
  word,
} from './field.ts'

/**
 * A node's status report, for operators and background work. Only the disk state, the stalls and
 * the tunnels affect failure detection and the choice of primaries. No field affects a quorum.
 */
export type Vitals = {
  /** Random id of this run of the process. */
  readonly boot: string
  /** Start time of the process by its own clock, in Unix milliseconds. */
  readonly startedMs: number
  /** Whether the node accepts requests. */
  readonly isReady: boolean
  /** Size and free space of the file system that holds the data directory. */
  readonly diskTotalBytes: number
  readonly diskFreeBytes: number
  /** Number of chunks that the node should have, but has found to be missing. */
  readonly missingChunks: number
  /** Whether the node has checked all its chunks and found none missing. */
  readonly hasAllChunks: boolean
  /** Nodes that are behind in partitions that this node leads. */
  readonly lagging: readonly Lagging[]
  /** Whether the node's disk is full. If so, nodes that can still write should lead instead. */
  readonly isFull: boolean
  /** Three unused counters, which are always 0. They keep their positions in the message. */
  readonly uploadsBegun: number
  readonly oldestUpload: number
  readonly removedBlobs: number
  /**
   * Feature level of the node's release. It identifies a member that is too old, so the
   * heartbeats of every release must decode, and all later fields are optional.
   */
  readonly level: number
  /** State of the node's records and chunks. */
  readonly storage?: StorageVitals | undefined
  /** The node's wall clock when it made this report. */
  readonly clockMs?: number | undefined
  /** Age of `chunksByCopies`. Absent if that list is empty. */
  readonly censusAgeMs?: number | undefined
  /** The node's `DiskProgress.waitMs`. */
  readonly diskWaitMs?: number | undefined
  /** Whether the node has withdrawn because its disk is stalled. See `Withdrawal`. */
  readonly isWithdrawn?: boolean | undefined
  /** Processes that this node has recently rejected because another has the same node id. */
  readonly duplicates?: readonly Duplicate[] | undefined
  /** The node's release version. */
  readonly version?: string | undefined
  /** Fingerprints of the node's keys. */
  readonly keys?: KeyVitals | undefined
  /** Last control state slot that the node has applied. */
  readonly slot?: number | undefined
  /** Digests of the settings that must match on all nodes. */
  readonly settings?: readonly SettingDigest[] | undefined
  /** The node's recent stalls. Absent if there are none. */
  readonly stalls?: Stalls | undefined
  /** Whether a drain must wait for the node's clients. */
  readonly hasClients?: boolean | undefined
  /** Whether reads from the object store fail. Absent without a store. */
  readonly isStoreUnreadable?: boolean | undefined
  /** The members whose connections to the node are tunnelled. Absent if there are none. */
  readonly tunnels?: readonly IncomingTunnel[] | undefined
}

export type IncomingTunnel = { readonly from: NodeId; readonly through: NodeId }

export type SettingDigest = { readonly name: string; readonly digest: string }

/** Fingerprints of the keys in a node's settings. */
export type KeyVitals = {
  readonly encryptionKey: string | undefined
  readonly hasPreviousEncryptionKey: boolean
  /** The key that encrypts all values in the node's log and snapshot, if there is such a key. */
  readonly keyOnDisk: string | undefined
  /** The cluster secret. Undefined on a single node. */
  readonly secret: string | undefined
  readonly hasPreviousSecret: boolean
}

/** A second process of `node`, and the host that it connects from. */
export type Duplicate = { readonly node: NodeId; readonly host: string }

/** A node's report about its records and chunks; `ReplicationHealth` explains the fields. */
export type StorageVitals = {
  readonly isIndexed: boolean
  readonly isCatchingUp: boolean
  readonly lostChunks: number
  readonly damagedRecords: number
  readonly chunksByCopies: readonly number[]
  readonly lastCopies: readonly LastCopies[]
  readonly unreferencedBytes: number
  readonly isBusy: boolean
}

type LastCopies = { readonly node: NodeId; readonly chunks: number }

/**
 * The number of partitions led by the sender in which `node` has been behind for about a second or
 * longer.
 */
export type Lagging = { readonly node: NodeId; readonly partitions: number }

const storage = record<StorageVitals>({
  isIndexed: flag,
  isCatchingUp: flag,
  lostChunks: whole(0),
  damagedRecords: whole(0),
  chunksByCopies: list(whole(0)),
  lastCopies: list(record<LastCopies>({ node, chunks: whole(0) })),
  unreferencedBytes: whole(0),
  isBusy: flag,
})

const fingerprint = maybe(word(1, 64), undefined)

const keys = record<KeyVitals>({
  encryptionKey: fingerprint,
  hasPreviousEncryptionKey: flag,
  keyOnDisk: fingerprint,
  secret: fingerprint,
  hasPreviousSecret: flag,
})

const FIELDS: Fields<Vitals> = {
  boot: word(1, 64),
  startedMs: whole(0),
  isReady: flag,
  diskTotalBytes: whole(0),
  diskFreeBytes: whole(0),
  missingChunks: whole(0),
  hasAllChunks: flag,
  lagging: list(record<Lagging>({ node, partitions: whole(0) })),
  isFull: flag,
  uploadsBegun: whole(0),
  oldestUpload: whole(0),
  removedBlobs: whole(0),
  level: whole(FIRST_LEVEL),
  storage: maybe(storage, undefined),
  clockMs: maybe(whole(0), undefined),
  censusAgeMs: maybe(whole(0), undefined),
  diskWaitMs: maybe(whole(0), undefined),
  isWithdrawn: maybe(flag, undefined),
  duplicates: maybe(list(record<Duplicate>({ node, host: word(0, 255) })), undefined),
  version: maybe(word(1, 64), undefined),
  keys: maybe(keys, undefined),
  slot: maybe(whole(0), undefined),
  settings: maybe(
    list(record<SettingDigest>({ name: word(1, 64), digest: word(0, 64) })),
    undefined,
  ),
  stalls: maybe(
    record<Stalls>({ count: whole(0), totalMs: whole(0), longestMs: whole(0) }),
    undefined,
  ),
  hasClients: maybe(flag, undefined),
  isStoreUnreadable: maybe(flag, undefined),
  tunnels: maybe(list(record<IncomingTunnel>({ from: node, through: node })), undefined),
}

const knownFields = record(FIELDS)

/** Number of fields that nodes of the first release send. */
const FIRST_FIELD_COUNT = 12

/**
 * Defaults for the fields added after the first release, used when a node does not send them.
 * `level` comes first, and all later fields are optional.
 */
const ADDED_DEFAULTS = Object.keys(FIELDS)
  .slice(FIRST_FIELD_COUNT)
  .map((name) => (name === 'level' ? FIRST_LEVEL : null))

/**
 * Codec for the vitals in a heartbeat. It decodes absent or malformed vitals as undefined, because
 * failure detection must not depend on them. Fields that a newer node appends are ignored, so that
 * nodes of different versions stay compatible.
 */
export const vitals: Field<Vitals | undefined> = {
  pack: (value) => value && knownFields.pack(value),
  unpack(packed) {
    if (!Array.isArray(packed)) return undefined
    try {
      const added = ADDED_DEFAULTS.map(
        (fallback, index) => packed[FIRST_FIELD_COUNT + index] ?? fallback,
      )
      return knownFields.unpack([...packed.slice(0, FIRST_FIELD_COUNT), ...added])
    } catch (error) {
      if (error instanceof MalformedError) return undefined
      throw error
    }
  },
}
