/** A run of `size` equal bytes, at offset `a` in the first string and `b` in the second. */
export type Match = { readonly a: number; readonly b: number; readonly size: number }

/**
 * Returns the longest common subsequence of two strings as runs, the last run first. Takes one bit
 * of memory per pair of bytes, and processes 30 pairs per step.
 */
export function matchesOf(a: Uint8Array, b: Uint8Array): readonly Match[] {
  const isLongerAbove = computeDirections(a, b)
  const matches: Match[] = []
  let [i, j] = [a.length, b.length]
  while (i > 0 && j > 0) {
    const size = commonSuffixLength(a, i, b, j)
    i -= size
    j -= size
    if (size > 0) matches.push({ a: i, b: j, size })
    else if (isLongerAbove(i, j)) i--
    else j--
  }
  return matches
}

/** Returns the length of the common suffix of `a[0..i)` and `b[0..j)`. */
function commonSuffixLength(a: Uint8Array, i: number, b: Uint8Array, j: number): number {
  let size = 0
  while (size < i && size < j && a[i - size - 1] === b[j - size - 1]) size++
  return size
}

/**
 * Computes the LCS table, and returns a predicate for backtracking through it. Given that the last
 * bytes of `a[0..i)` and `b[0..j)` differ, the predicate reports whether
 * LCS(i - 1, j) > LCS(i, j - 1).
 *
 * That is the case when `b[j - 1]` lengthens the common subsequence with `a[0..i)`. Row `i` has a
 * zero bit for each byte of `b` that does. Hyyrö's bit-parallel formula derives each row from the
 * previous row, one word at a time.
 */
function computeDirections(a: Uint8Array, b: Uint8Array): (i: number, j: number) => boolean {
  const width = Math.ceil(b.length / WORD_BITS)
  const rows = new Int32Array((a.length + 1) * width).fill(ONES, 0, width)
  const masks = positionMasks(b, new Set(a))
  for (let i = 0; i < a.length; i++) {
    const matchMask = masks.get(a[i] as number) as Int32Array
    let carry = 0
    for (let word = 0; word < width; word++) {
      const above = rows[i * width + word] as number
      const mask = matchMask[word] as number
      const sum = above + (above & mask) + carry
      carry = sum >>> WORD_BITS
      rows[(i + 1) * width + word] = (sum | (above & ~mask)) & ONES
    }
  }
  return (i, j) => {
    const column = j - 1
    const word = rows[i * width + Math.floor(column / WORD_BITS)] as number
    const bit = 1 << (column % WORD_BITS)
    return (word & bit) === 0
  }
}

/** Returns, for each of `bytes`, a bit mask of the positions at which it occurs in `text`. */
function positionMasks(
  text: Uint8Array,
  bytes: ReadonlySet<number>,
): ReadonlyMap<number, Int32Array> {
  const width = Math.ceil(text.length / WORD_BITS)
  const masks = new Map([...bytes].map((byte) => [byte, new Int32Array(width)]))
  for (let at = 0; at < text.length; at++) {
    const words = masks.get(text[at] as number)
    if (words === undefined) continue
    const word = Math.floor(at / WORD_BITS)
    const bit = 1 << (at % WORD_BITS)
    words[word] = (words[word] as number) | bit
  }
  return masks
}

/** Bits used per word. With 30, the sum of two words and a carry is still a small integer. */
const WORD_BITS = 30
const ONES = 2 ** WORD_BITS - 1
