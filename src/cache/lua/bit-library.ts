import { integerArg, numberArg } from './arguments.ts'
import type { Run } from './run.ts'
import type { Native, Value } from './values.ts'

/** Number of hexadecimal digits in 32 bits. */
const HEX_DIGITS = 8

/** The `bit` library: 32-bit operations with signed results. */
export const BIT: Readonly<Record<string, Native>> = {
  tobit: (run, args) => bitsArg(run, args, 0),
  bnot: (run, args) => ~bitsArg(run, args, 0),
  band: (run, args) => reduceArgs(run, args, (a, b) => a & b),
  bor: (run, args) => reduceArgs(run, args, (a, b) => a | b),
  bxor: (run, args) => reduceArgs(run, args, (a, b) => a ^ b),
  lshift: (run, args) => bitsArg(run, args, 0) << bitsArg(run, args, 1),
  rshift: (run, args) => (bitsArg(run, args, 0) >>> bitsArg(run, args, 1)) | 0,
  arshift: (run, args) => bitsArg(run, args, 0) >> bitsArg(run, args, 1),
  rol: (run, args) => rotateLeft(bitsArg(run, args, 0), bitsArg(run, args, 1)),
  ror: (run, args) => rotateLeft(bitsArg(run, args, 0), -bitsArg(run, args, 1)),
  bswap: (run, args) => {
    const bits = bitsArg(run, args, 0)
    return (rotateLeft(bits, 8) & 0x00ff00ff) | (rotateLeft(bits, 24) & 0xff00ff00)
  },
  tohex: (run, args) => {
    const bits = bitsArg(run, args, 0) >>> 0
    const digits = integerArg(run, args, 1, HEX_DIGITS)
    if (digits === 0) return ''
    const allDigits = bits.toString(16).padStart(HEX_DIGITS, '0')
    const text = allDigits.slice(-Math.abs(digits))
    // A negative digit count selects uppercase.
    return digits < 0 ? text.toUpperCase() : text
  },
}

/** Returns an argument as a 32-bit integer. Rounds to the nearest integer, with ties to even. */
function bitsArg(run: Run, args: readonly Value[], index: number): number {
  const number = numberArg(run, args, index)
  const floor = Math.floor(number)
  const fraction = number - floor
  const roundsUp = fraction > 0.5 || (fraction === 0.5 && floor % 2 !== 0)
  return (roundsUp ? floor + 1 : floor) | 0
}

function reduceArgs(
  run: Run,
  args: readonly Value[],
  combine: (a: number, b: number) => number,
): number {
  let bits = bitsArg(run, args, 0)
  for (let index = 1; index < args.length; index++) bits = combine(bits, bitsArg(run, args, index))
  return bits
}

/** Rotates 32 bits. Shift counts are taken modulo 32, so `-by` means `32 - by`. */
function rotateLeft(bits: number, by: number): number {
  return (bits << by) | (bits >>> -by)
}
