import { InvalidArgumentError } from 'commander'

/** Parses `10%`, also without the sign: a whole number from 1 to 100. */
export function percentage(text: string): number {
  return numberFlag(1, 100)(text.replace(/%$/, ''))
}

/** Parses a flag's whole number from `least` to `most`; anything else is bad usage. */
export function numberFlag(least: number, most: number): (text: string) => number {
  return (text) => {
    const number = Number(text)
    if (/^\d+$/.test(text) && number >= least && number <= most) return number
    throw new InvalidArgumentError(`Expected ${least} to ${most}.`)
  }
}
