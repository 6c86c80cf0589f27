import { RECORDS_RETAINED } from './history.ts'

/**
 * Limits on a replica's memory, messages and timeouts. Tests use smaller limits to hit them often.
 */
export type ReplicaBounds = {
  /** Number of latest writes whose records are kept. */
  readonly retained: number
  /**
   * Maximum number of writes per partition that wait for other replicas. Less than `retained`, so a
   * replica still has the record of every write that it may have to roll back.
   */
  readonly inFlight: number
  /**
   * Target size of the records and entries in a transfer page. A page exceeds it only to hold the
   * requested entries and one record with its entries. Heartbeats queue behind a page, so on a slow
   * link a large page makes its sender look dead.
   */
  readonly pageBytes: number
  /** Number of entries read per scan, unless they exceed `pageBytes`. */
  readonly scanEntries: number
  /** Maximum entries and bytes that a replica reads for one comparison with another replica. */
  readonly windowEntries: number
  readonly windowBytes: number
  /** Entries per range hash. Fewer means more hashes; more means longer lists of differences. */
  readonly rangeEntries: number
  /**
   * Ticks after which a waiting write fails with an unknown outcome, and a waiting read as
   * unavailable.
   */
  readonly outcomeTicks: number
  /** Ticks after which a request without a response is resent, or sent to another replica. */
  readonly repeatTicks: number
}

/** Default bounds, for ticks of about 100 ms. */
export const BOUNDS: ReplicaBounds = {
  retained: RECORDS_RETAINED,
  inFlight: RECORDS_RETAINED / 2,
  pageBytes: 512 * 1_024,
  scanEntries: 128,
  windowEntries: 1_024,
  windowBytes: 1_024 * 1_024,
  rangeEntries: 32,
  outcomeTicks: 50,
  repeatTicks: 5,
}

/**
 * Size limit for the keys in one fetch request, and for their entries in the response. Together
 * with the largest write, these entries stay below `PAGE_BYTES_MAX`.
 */
export const PULLED_BYTES_MAX = 4 * 1_024 * 1_024

/**
 * Hard limit on the size of the records and entries in a page. With the msgpack overhead they still
 * fit in a frame. A larger page could never be delivered.
 */
export const PAGE_BYTES_MAX = 8.5 * 1_024 * 1_024
