import { InvalidArgumentError } from 'commander'

/** Parses a whole number from 1 to 100, with or without a `%` sign. */
export function percentage(text: string): number {
  return numberFlag(1, 100)(text.replace(/%$/, ''))
}

/** Returns a flag parser that accepts whole numbers from `min` to `max`. */
export function numberFlag(min: number, max: number): (text: string) => number {
  return (text) => {
    const number = Number(text)
    if (/^\d+$/.test(text) && number >= min && number <= max) return number
    throw new InvalidArgumentError(`Expected ${min} to ${max}.`)
  }
}
