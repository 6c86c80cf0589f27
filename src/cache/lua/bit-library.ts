import { integerArg, numberArg } from './arguments.ts'
import type { Run } from './run.ts'
import type { Native, Value } from './values.ts'

/** `bit`: operations with 32 bits, whose results have a sign. */
export const BIT: Readonly<Record<string, Native>> = {
  tobit: (run, args) => bitsArg(run, args, 0),
  bnot: (run, args) => ~bitsArg(run, args, 0),
  band: (run, args) => reduced(run, args, (a, b) => a & b),
  bor: (run, args) => reduced(run, args, (a, b) => a | b),
  bxor: (run, args) => reduced(run, args, (a, b) => a ^ b),
  lshift: (run, args) => bitsArg(run, args, 0) << bitsArg(run, args, 1),
  rshift: (run, args) => (bitsArg(run, args, 0) >>> bitsArg(run, args, 1)) | 0,
  arshift: (run, args) => bitsArg(run, args, 0) >> bitsArg(run, args, 1),
  rol: (run, args) => turned(bitsArg(run, args, 0), bitsArg(run, args, 1)),
  ror: (run, args) => turned(bitsArg(run, args, 0), -bitsArg(run, args, 1)),
  bswap: (run, args) => {
    const bits = bitsArg(run, args, 0)
    return (turned(bits, 8) & 0x00ff00ff) | (turned(bits, 24) & 0xff00ff00)
  },
  tohex: (run, args) => {
    const bits = bitsArg(run, args, 0) >>> 0
    const digits = integerArg(run, args, 1, 8)
    const text = bits
      .toString(16)
      .padStart(8, '0')
      .slice(-Math.min(Math.abs(digits), 8))
    if (digits === 0) return ''
    return digits < 0 ? text.toUpperCase() : text
  },
}

/** Rounded to a whole number, and cut to 32 bits. */
function bitsArg(run: Run, args: readonly Value[], at: number): number {
  const number = numberArg(run, args, at)
  const floor = Math.floor(number)
  const isUp = number - floor > 0.5 || (number - floor === 0.5 && floor % 2 !== 0)
  return (isUp ? floor + 1 : floor) | 0
}

function reduced(
  run: Run,
  args: readonly Value[],
  combine: (a: number, b: number) => number,
): number {
  let bits = bitsArg(run, args, 0)
  for (let at = 1; at < args.length; at++) bits = combine(bits, bitsArg(run, args, at))
  return bits
}

function turned(bits: number, by: number): number {
  return (bits << by) | (bits >>> -by)
}
