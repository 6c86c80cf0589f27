/** Returns the index of the highest set bit. */
export function topBit(bits: number): number {
  return 31 - Math.clz32(bits)
}

/** Returns the index of the lowest set bit. */
export function lowBit(bits: number): number {
  return 31 - Math.clz32(bits & -bits)
}

/** Returns `bits` with the bit at `index` and all lower bits cleared. */
export function bitsAbove(bits: number, index: number): number {
  // JavaScript treats a shift by 32 as a shift by 0.
  return index === 31 ? 0 : bits & (-1 << (index + 1))
}

/** Reverses the order of 32 bits, and returns an unsigned integer. */
export function reverseBits(bits: number): number {
  let result = ((bits >>> 1) & 0x55555555) | ((bits & 0x55555555) << 1)
  result = ((result >>> 2) & 0x33333333) | ((result & 0x33333333) << 2)
  result = ((result >>> 4) & 0x0f0f0f0f) | ((result & 0x0f0f0f0f) << 4)
  result = ((result >>> 8) & 0x00ff00ff) | ((result & 0x00ff00ff) << 8)
  return ((result >>> 16) | (result << 16)) >>> 0
}
