/**
 * The ports between the cluster and the services, and their limits. The types are public, since
 * users also write services. They are defined and documented in lib/slice/ports.d.ts.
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

/** Maximum size of a key in UTF-8. For comparison, a repository path is limited to 1,024. */
export const KEY_BYTES_MAX = 2_048

/**
 * Maximum size of a value. Larger data is stored as a blob. An inline artifact body (64 KiB) fits
 * together with its record.
 */
export const VALUE_BYTES_MAX = 256 * 1_024

/** Maximum number of operations in one write, which bounds the size of its record. */
export const OPERATIONS_MAX = 64

/**
 * Maximum total size of a write's keys and values, since a write is sent to other nodes as one
 * message.
 */
export const WRITE_BYTES_MAX = 4 * 1_024 * 1_024

/** Maximum number of entries in one page of a scan. */
export const SCAN_LIMIT_MAX = 1_000

/**
 * Maximum total size of a page's values, since a page must fit in one message. A page with a single
 * entry is exempt.
 */
export const SCAN_BYTES_MAX = 4 * 1_024 * 1_024
