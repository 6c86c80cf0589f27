import { badArgument, integerArg, integerOf, numberArg } from './arguments.ts'
import type { Run } from './run.ts'
import { type Native, Several, type Value } from './values.ts'

/** `math`. Random numbers are the same in each run of a script. */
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
    ).map((name) => [name, ofOne(Math[name as 'abs'])]),
  ),
  huge: Number.POSITIVE_INFINITY,
  pi: Math.PI,
  atan2: (run, args) => Math.atan2(numberArg(run, args, 0), numberArg(run, args, 1)),
  deg: ofOne((number) => (number * 180) / Math.PI),
  fmod: (run, args) => numberArg(run, args, 0) % numberArg(run, args, 1),
  frexp: (run, args) => new Several(partsOf(numberArg(run, args, 0))),
  ldexp: (run, args) => numberArg(run, args, 0) * 2 ** integerArg(run, args, 1),
  max: (run, args) => reduced(run, args, (a, b) => (b > a ? b : a)),
  min: (run, args) => reduced(run, args, (a, b) => (b < a ? b : a)),
  mod: (run, args) => numberArg(run, args, 0) % numberArg(run, args, 1),
  modf: (run, args) => {
    const number = numberArg(run, args, 0)
    const whole = Math.trunc(number)
    return new Several([whole, Number.isFinite(number) ? number - whole : 0])
  },
  pow: (run, args) => numberArg(run, args, 0) ** numberArg(run, args, 1),
  rad: ofOne((number) => (number * Math.PI) / 180),
  random: (run, args) => {
    const part = run.random()
    if (args.length === 0) return part
    const first = args.length > 1 ? integerArg(run, args, 0) : 1
    const last = integerArg(run, args, args.length > 1 ? 1 : 0)
    if (first <= last) return first + Math.floor(part * (last - first + 1))
    throw badArgument(run, args.length > 1 ? 1 : 0, 'interval is empty')
  },
  randomseed: (run, args) => {
    run.seed = integerOf(numberArg(run, args, 0))
    return undefined
  },
}

function ofOne(compute: (number: number) => number): Native {
  return (run, args) => compute(numberArg(run, args, 0))
}

function reduced(
  run: Run,
  args: readonly Value[],
  chosen: (a: number, b: number) => number,
): number {
  let result = numberArg(run, args, 0)
  for (let at = 1; at < args.length; at++) result = chosen(result, numberArg(run, args, at))
  return result
}

/** A half or more, but less than 1, and the power of 2 to multiply it with. */
function partsOf(number: number): [number, number] {
  if (number === 0 || !Number.isFinite(number)) return [number, 0]
  let exponent = Math.max(-1023, Math.floor(Math.log2(Math.abs(number))) + 1)
  let part = number * 2 ** -exponent
  while (Math.abs(part) < 0.5) {
    part *= 2
    exponent--
  }
  while (Math.abs(part) >= 1) {
    part /= 2
    exponent++
  }
  return [part, exponent]
}
