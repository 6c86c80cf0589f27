/**
 * Returns the 32-bit FNV-1a hash (draft-eastlake-fnv) of `text`, continuing from `start`. It hashes
 * UTF-16 code units instead of bytes. Use it where a `Map` costs too much, since V8 internalizes
 * every string that is looked up in a `Map`. The hash is not secure: an attacker can construct a
 * text for any digest.
 */
export function digestText(text: string, start = FNV_OFFSET_BASIS): number {
  let digest = start
  for (let index = 0; index < text.length; index++) {
    digest = Math.imul(digest ^ text.charCodeAt(index), FNV_PRIME)
  }
  return digest >>> 0
}

const FNV_OFFSET_BASIS = 0x811c9dc5
const FNV_PRIME = 0x01000193
