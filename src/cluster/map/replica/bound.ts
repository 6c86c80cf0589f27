import { RECORDS_RETAINED } from './history.ts'

/**
 * The limits of a replica's memory, messages and waiting times. Tests use smaller ones to reach
 * them often.
 */
export type ReplicaBounds = {
  /** Writes whose records are kept. */
  readonly retained: number
  /**
   * Writes that wait for other replicas, per partition. Fewer than are retained, so that every
   * write that a replica may have to drop is in its records.
   */
  readonly inFlight: number
  /**
   * The most bytes of records and entries in a page of a transfer, unless one record and what it
   * wrote are more. Heartbeats wait behind a page: on a slow link a large one makes its sender look
   * dead.
   */
  readonly pageBytes: number
  /** Entries read at a time, if they are no more than a page. */
  readonly scanEntries: number
  /** The most entries and bytes that a replica reads for one comparison with another. */
  readonly windowEntries: number
  readonly windowBytes: number
  /** Entries under one hash. Fewer make the hashes larger, more the lists of those that differ. */
  readonly rangeEntries: number
  /** Ticks after which a write ends with an unknown outcome. */
  readonly outcomeTicks: number
  /** Ticks after which an unanswered request is repeated, or sent to another replica. */
  readonly repeatTicks: number
}

/** For ticks of about 100 ms. */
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
 * Keys in one request of a fetch, and the entries that answer them: with the largest write they
 * fit a page.
 */
export const PULLED_BYTES_MAX = 4 * 1_024 * 1_024

/**
 * The most bytes of records and entries in any page: with what msgpack adds they fit a frame. A
 * larger page would never arrive.
 */
export const PAGE_BYTES_MAX = 8.5 * 1_024 * 1_024
