/**
 * How an entry lies in the arena: these words, its key and its value (`blocks.ts`). Word 0 is the
 * arena's tag, word 1 leads to the next block.
 */
export const HASH = 2
/** The next entry with the same place in the table of keys. */
export const CHAIN = 3
/** The neighbours in the order of use. */
export const OLDER = 4
export const NEWER = 5
/** The neighbours among those that expire at about the same time. */
export const SOONER = 6
export const LATER = 7
/** The lower 30 bits of the time at which it expires; the others are in `KEY`. */
export const EXPIRY = 8
/** The length of the key in the lower 16 bits. */
export const KEY = 9
export const VALUE_SIZE = 10
/** From the lowest bit: its cache (16 bits), kind (8), priority (6) and region of LFU (2). */
export const OWNER = 11
export const HEAD_WORDS = 12

/** Keys are at most this long: it has to fit into 16 bits. */
export const KEY_BYTES_MAX = 32 * 1_024
