/**
 * Returns the partition that Kafka's Java client chooses for `key`: the key's MurmurHash2 with the
 * sign bit cleared, modulo the partition count.
 */
export function partitionOfKey(key: Uint8Array, partitionCount: number): number {
  const view = new DataView(key.buffer, key.byteOffset, key.length)
  const wholeWordsEnd = key.length - (key.length % 4)
  let hash = SEED ^ key.length
  for (let at = 0; at < wholeWordsEnd; at += 4) {
    const word = Math.imul(view.getInt32(at, true), MULTIPLIER)
    hash = Math.imul(hash, MULTIPLIER) ^ Math.imul(word ^ (word >>> 24), MULTIPLIER)
  }
  // Mix in the last one to three bytes as a little-endian number.
  for (let at = wholeWordsEnd; at < key.length; at++) {
    hash ^= view.getUint8(at) << (8 * (at - wholeWordsEnd))
  }
  if (wholeWordsEnd < key.length) hash = Math.imul(hash, MULTIPLIER)
  hash = Math.imul(hash ^ (hash >>> 13), MULTIPLIER)
  return ((hash ^ (hash >>> 15)) & 0x7fffffff) % partitionCount
}

const SEED = 0x9747b28c
const MULTIPLIER = 0x5bd1e995
