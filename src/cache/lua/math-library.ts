import { badArgument, integerArg, integerOf, numberArg } from './arguments.ts'
import type { Run } from './run.ts'
import { MultiValue, type Native, type Value } from './values.ts'

/** The `math` library. Each run of a script gets the same sequence of random numbers. */
export const MATH: Readonly<Record<string, Value>> = {
  ...Object.fromEntries(
    (
      [
        'abs',
        'acos',
        'asin',
        'atan',
        'ceil',
        'cos',
        'cosh',
        'exp',
        'floor',
        'log',
        'log10',
        'sin',
        'sinh',
        'sqrt',
        'tan',
        'tanh',
      ] as const
    ).map((name) => [name, unary(Math[name as 'abs'])]),
  ),
  huge: Number.POSITIVE_INFINITY,
  pi: Math.PI,
  atan2: (run, args) => Math.atan2(numberArg(run, args, 0), numberArg(run, args, 1)),
  deg: unary((number) => (number * 180) / Math.PI),
  fmod: (run, args) => numberArg(run, args, 0) % numberArg(run, args, 1),
  frexp: (run, args) => new MultiValue(frexp(numberArg(run, args, 0))),
  ldexp: (run, args) => numberArg(run, args, 0) * 2 ** integerArg(run, args, 1),
  max: (run, args) => reduceArgs(run, args, (a, b) => (b > a ? b : a)),
  min: (run, args) => reduceArgs(run, args, (a, b) => (b < a ? b : a)),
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

function reduceArgs(
  run: Run,
  args: readonly Value[],
  choose: (a: number, b: number) => number,
): number {
  let result = numberArg(run, args, 0)
  for (let at = 1; at < args.length; at++) result = choose(result, numberArg(run, args, at))
  return result
}

/** Splits a number into a mantissa, whose magnitude is in [0.5, 1), and a power-of-two exponent. */
function frexp(number: number): [number, number] {
  if (number === 0 || !Number.isFinite(number)) return [number, 0]
  let exponent = Math.max(-1023, Math.floor(Math.log2(Math.abs(number))) + 1)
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
