import type { NodeId } from '../../base/ids.ts'
import { FIRST_LEVEL } from '../feature.ts'
import {
  type Field,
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
 * A node's report about itself, for operators and background work. Apart from the state of its
 * disk no role depends on it, and no quorum at all.
 */
export type Vitals = {
  /** Random for each start of the process. */
  readonly boot: string
  /** When the process was started, by its own clock; milliseconds of Unix time. */
  readonly startedMs: number
  /** The node takes requests. */
  readonly isReady: boolean
  /** Size and free space of the file system with its data. */
  readonly diskTotalBytes: number
  readonly diskFreeBytes: number
  /** Chunks that it should have and lacks, as far as it knows. */
  readonly missingChunks: number
  /** The node has checked all chunks, and lacks none. */
  readonly hasAllChunks: boolean
  /** Nodes that are behind in partitions that it leads. */
  readonly lagging: readonly Lagging[]
  /** The node's disk is full: others should lead, if they can write. */
  readonly isFull: boolean
  /**
   * Read only by nodes up to 0.2.0, whose sweeps wait until `oldestUpload` has passed
   * `uploadsBegun`. Later nodes send 0 for all three, so nothing is swept during an upgrade.
   */
  readonly uploadsBegun: number
  readonly oldestUpload: number
  readonly removedBlobs: number
  /** The level of its program: see `FEATURES`. */
  readonly level: number
  /** Absent from nodes up to 0.2.0. */
  readonly storage?: StorageVitals | undefined
  /** The node's wall clock when it made this report. Absent from nodes up to 0.3.0. */
  readonly clockMs?: number | undefined
  /** How old `chunksByCopies` is. Absent when that is empty, and from nodes up to 0.3.0. */
  readonly censusAgeMs?: number | undefined
  /** As `DiskProgress.waitMs`. This and the next two are absent from nodes up to 0.3.0. */
  readonly diskWaitMs?: number | undefined
  /** The node takes no part while its disk is stalled: see `Withdrawal`. */
  readonly isWithdrawn?: boolean | undefined
  /** The processes that it has refused lately, since another one speaks for their node. */
  readonly duplicates?: readonly Duplicate[] | undefined
  /** The version of its program. Absent from nodes up to 0.3.0. */
  readonly version?: string | undefined
  /** Absent from nodes up to 0.3.0. */
  readonly keys?: KeyVitals | undefined
  /** The last slot of the control state that it has applied. Absent from nodes up to 0.3.0. */
  readonly slot?: number | undefined
  /** The settings that must agree on all nodes. Absent from nodes up to 0.5.0. */
  readonly settings?: readonly SettingDigest[] | undefined
}

export type SettingDigest = { readonly name: string; readonly digest: string }

/** The keys in a node's settings, by their fingerprints. */
export type KeyVitals = {
  readonly encryptionKey: string | undefined
  readonly hasPreviousEncryptionKey: boolean
  /** The key under which all values in the node's log and snapshot are, if there is one. */
  readonly keyOnDisk: string | undefined
  /** The cluster's secret; undefined on a single node. */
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
 * The number of partitions led by the sender in which `node` lacks writes for more than a moment.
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

const known = record<Vitals>({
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
})

/** Nodes of the first release send this many values. */
const FIRST_LENGTH = 12

/** What stands for each later value when a node does not send it. */
const LATER_DEFAULTS = [FIRST_LEVEL, null, null, null, null, null, null, null, null, null, null]

/**
 * Undefined when the sender does not know them yet, and for what cannot be read: whether a node is
 * heard must not depend on its vitals. Values that a newer node appends are ignored, so that nodes
 * of two versions understand each other.
 */
export const vitals: Field<Vitals | undefined> = {
  pack: (value) => value && known.pack(value),
  unpack(packed) {
    if (!Array.isArray(packed)) return undefined
    try {
      const later = LATER_DEFAULTS.map((absent, at) => packed[FIRST_LENGTH + at] ?? absent)
      return known.unpack([...packed.slice(0, FIRST_LENGTH), ...later])
    } catch (error) {
      if (error instanceof MalformedError) return undefined
      throw error
    }
  },
}
