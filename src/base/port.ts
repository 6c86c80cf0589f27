/**
 * The ports between the cluster and the services, and their limits. The types are public, since
 * users write services too: lib/slice/ports.d.ts defines and describes them.
 */
export type {
  Blob,
  BlobExpectation,
  BlobReader,
  BlobStore,
  ByteRange,
  Conflict,
  ControlChange,
  ControlConflict,
  ControlEntry,
  ControlOperation,
  ControlPrecondition,
  ControlStore,
  Corrupt,
  DistributedMap,
  Interrupted,
  MapCondition as Condition,
  MapOperation,
  MapSpace,
  Missing,
  NoSpace,
  OutcomeUnknown,
  Page,
  PartialBlob,
  PutRefusal,
  Revision,
  ScanOptions,
  SizeMismatch,
  SpaceOptions,
  StoredBlob,
  TooLarge,
  Unavailable,
  Version,
  Versioned,
  WriteOptions,
  Written,
} from 'aether/slice'

/** Keys are at most this many bytes in UTF-8 each (the bound of a repository path is 1,024). */
export const KEY_BYTES_MAX = 2_048

/**
 * A value is at most this large; bigger things are blobs. An inline artifact body (64 KiB) and its
 * record fit.
 */
export const VALUE_BYTES_MAX = 256 * 1_024

/** One write holds at most this many operations, so that a record is bounded. */
export const OPERATIONS_MAX = 64

/** The keys and values of one write together: it travels to other nodes as one message. */
export const WRITE_BYTES_MAX = 4 * 1_024 * 1_024

/** A page of a scan holds at most this many entries. */
export const SCAN_LIMIT_MAX = 1_000

/**
 * The values of a page are at most this large together, or it has one entry: it has to fit into one
 * message.
 */
export const SCAN_BYTES_MAX = 4 * 1_024 * 1_024
