/**
 * The 32-bit hash FNV-1a (draft-eastlake-fnv) of `text`, which takes each UTF-16 unit as if it were
 * one byte; continues from `start`. For texts that are not worth a `Map`, since V8 internalizes
 * each text that is looked up in one. Not safe against attackers: they can choose a text for any
 * digest.
 */
export function digestText(text: string, start = OFFSET): number {
  let digest = start
  for (let at = 0; at < text.length; at++) {
    digest = Math.imul(digest ^ text.charCodeAt(at), PRIME)
  }
  return digest >>> 0
}

const OFFSET = 0x811c9dc5
const PRIME = 0x01000193
