/** A run of the same bytes, which begins at `a` in one string and at `b` in the other. */
export type Match = { readonly a: number; readonly b: number; readonly size: number }

/**
 * The longest sequence of bytes that both have in this order, with others between them: its runs,
 * the last one first. Each pair of bytes takes a bit of memory, and 30 pairs a step.
 */
export function matchesOf(a: Uint8Array, b: Uint8Array): readonly Match[] {
  const isLongerAbove = directionsFor(a, b)
  const matches: Match[] = []
  let [i, j] = [a.length, b.length]
  while (i > 0 && j > 0) {
    const size = commonEnd(a, i, b, j)
    i -= size
    j -= size
    if (size > 0) matches.push({ a: i, b: j, size })
    else if (isLongerAbove(i, j)) i--
    else j--
  }
  return matches
}

/** How many bytes before `i` and `j` are the same. */
function commonEnd(a: Uint8Array, i: number, b: Uint8Array, j: number): number {
  let size = 0
  while (size < i && size < j && a[i - size - 1] === b[j - size - 1]) size++
  return size
}

/**
 * Whether the first `i - 1` bytes of one and `j` of the other have more in common than `i` and
 * `j - 1`, where the bytes before `i` and `j` are different. This is so when byte `j - 1` of the
 * other makes the common sequence of the first `i` longer. A row has a zero for each byte that
 * does, and Hyyrö's formula makes it from the row before, all bits of a word at once.
 */
function directionsFor(a: Uint8Array, b: Uint8Array): (i: number, j: number) => boolean {
  const width = Math.ceil(b.length / WORD_BITS)
  const rows = new Int32Array((a.length + 1) * width).fill(ONES, 0, width)
  const places = placesIn(b, new Set(a))
  for (let i = 0; i < a.length; i++) {
    const same = places.get(a[i] as number) as Int32Array
    let carry = 0
    for (let word = 0; word < width; word++) {
      const above = rows[i * width + word] as number
      const mask = same[word] as number
      const sum = above + (above & mask) + carry
      carry = sum >>> WORD_BITS
      rows[(i + 1) * width + word] = (sum | (above & ~mask)) & ONES
    }
  }
  return (i, j) => {
    const word = rows[i * width + Math.floor((j - 1) / WORD_BITS)] as number
    return ((word >> ((j - 1) % WORD_BITS)) & 1) === 0
  }
}

/** A bit for each place where a byte is. */
function placesIn(text: Uint8Array, bytes: ReadonlySet<number>): ReadonlyMap<number, Int32Array> {
  const width = Math.ceil(text.length / WORD_BITS)
  const places = new Map([...bytes].map((byte) => [byte, new Int32Array(width)]))
  for (let at = 0; at < text.length; at++) {
    const words = places.get(text[at] as number)
    const word = Math.floor(at / WORD_BITS)
    if (words !== undefined) words[word] = (words[word] as number) | (1 << (at % WORD_BITS))
  }
  return places
}

/** The sum of two such words and a carry is still a small integer. */
const WORD_BITS = 30
const ONES = 2 ** WORD_BITS - 1
