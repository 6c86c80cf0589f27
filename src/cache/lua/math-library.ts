import { badArgument, integerArg, integerOf, numberArg } from './arguments.ts'
import type { Run } from './run.ts'
import { MultiValue, type Native, type Value } from './values.ts'

/** The `math` library. Each run of a script gets the same sequence of random numbers. */
export const MATH: Readonly<Record<string, Value>> = {
  abs: unary(Math.abs),
  acos: unary(Math.acos),
  asin: unary(Math.asin),
  atan: unary(Math.atan),
  ceil: unary(Math.ceil),
  cos: unary(Math.cos),
  cosh: unary(Math.cosh),
  exp: unary(Math.exp),
  floor: unary(Math.floor),
  log: unary(Math.log),
  log10: unary(Math.log10),
  sin: unary(Math.sin),
  sinh: unary(Math.sinh),
  sqrt: unary(Math.sqrt),
  tan: unary(Math.tan),
  tanh: unary(Math.tanh),
  huge: Number.POSITIVE_INFINITY,
  pi: Math.PI,
  atan2: (run, args) => Math.atan2(numberArg(run, args, 0), numberArg(run, args, 1)),
  deg: unary((number) => (number * 180) / Math.PI),
  fmod: (run, args) => numberArg(run, args, 0) % numberArg(run, args, 1),
  frexp: (run, args) => new MultiValue(frexp(numberArg(run, args, 0))),
  ldexp: (run, args) => numberArg(run, args, 0) * 2 ** integerArg(run, args, 1),
  max: (run, args) => bestArg(run, args, (number, best) => number > best),
  min: (run, args) => bestArg(run, args, (number, best) => number < best),
  mod: (run, args) => numberArg(run, args, 0) % numberArg(run, args, 1),
  modf: (run, args) => {
    const number = numberArg(run, args, 0)
    const whole = Math.trunc(number)
    return new MultiValue([whole, Number.isFinite(number) ? number - whole : 0])
  },
  pow: (run, args) => numberArg(run, args, 0) ** numberArg(run, args, 1),
  rad: unary((number) => (number * Math.PI) / 180),
  random: (run, args) => {
    const fraction = run.random()
    if (args.length === 0) return fraction
    const hasLowerBound = args.length > 1
    const upperBoundIndex = hasLowerBound ? 1 : 0
    const first = hasLowerBound ? integerArg(run, args, 0) : 1
    const last = integerArg(run, args, upperBoundIndex)
    if (first <= last) return first + Math.floor(fraction * (last - first + 1))
    throw badArgument(run, upperBoundIndex, 'interval is empty')
  },
  randomseed: (run, args) => {
    run.seed = integerOf(numberArg(run, args, 0))
    return undefined
  },
}

function unary(compute: (number: number) => number): Native {
  return (run, args) => compute(numberArg(run, args, 0))
}

/** Returns the best argument. Unlike `Math.max`, Lua ignores a NaN unless it comes first. */
function bestArg(
  run: Run,
  args: readonly Value[],
  beats: (number: number, best: number) => boolean,
): number {
  let best = numberArg(run, args, 0)
  for (let at = 1; at < args.length; at++) {
    const number = numberArg(run, args, at)
    if (beats(number, best)) best = number
  }
  return best
}

/** Splits a number into a mantissa, whose magnitude is in [0.5, 1), and a power-of-two exponent. */
function frexp(number: number): [number, number] {
  if (number === 0 || !Number.isFinite(number)) return [number, 0]
  const estimate = Math.floor(Math.log2(Math.abs(number))) + 1
  // Below -1023, `2 ** -exponent` would overflow. The loops correct the remaining error.
  let exponent = Math.max(-1023, estimate)
  let mantissa = number * 2 ** -exponent
  while (Math.abs(mantissa) < 0.5) {
    mantissa *= 2
    exponent--
  }
  while (Math.abs(mantissa) >= 1) {
    mantissa /= 2
    exponent++
  }
  return [mantissa, exponent]
}
