/**
 * The layout of an entry in the arena: a header with the words below, then its key and its value.
 * Word 0 is the arena's tag, and word 1 links to the next block (see `blocks.ts`).
 */
export const HASH = 2
/** Next entry in the same bucket of the key table. */
export const CHAIN = 3
/** Links of the list that orders entries by last use. */
export const OLDER = 4
export const NEWER = 5
/** Previous and next entry in the same slot of the expiry queue. A slot is not sorted by time. */
export const SOONER = 6
export const LATER = 7
/** Lower 30 bits of the expiry time. The upper 16 bits are in `KEY`. */
export const EXPIRY = 8
/** Key length in the lower 16 bits, and the upper bits of the expiry time in the upper 16. */
export const KEY = 9
export const VALUE_SIZE = 10
/**
 * Bit fields, lowest first: cache number (16 bits), kind (8), priority (2), unused (4) and LFU
 * region (2).
 */
export const OWNER = 11
export const HEAD_WORDS = 12

/** Bit fields of `KEY`. */
export const KEY_SIZE_MASK = 0xffff
export const EXPIRY_HIGH_SHIFT = 16

/** Bit fields of `OWNER`. */
export const CACHE_NUMBER_MASK = 0xffff
export const KIND_SHIFT = 16
export const KIND_MASK = 0xff
export const PRIORITY_SHIFT = 24
export const PRIORITY_MASK = 3
export const REGION_SHIFT = 30

/** Maximum key length. It must fit into 16 bits. */
export const KEY_BYTES_MAX = 32 * 1_024
