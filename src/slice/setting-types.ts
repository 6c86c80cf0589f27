import * as z from 'zod/mini'
import { parseDuration } from '../base/quantity.ts'

/**
 * A whole number or, from a variable, its digits. Nothing else counts as a number, least of all an
 * empty variable.
 */
export function integer(least: number, most = Number.MAX_SAFE_INTEGER) {
  const error = `must be a whole number from ${least} to ${most}`
  const digits = z.pipe(z.string().check(z.regex(/^\d+$/)), z.transform(Number))
  const range = z.int({ error }).check(z.minimum(least, { error }), z.maximum(most, { error }))
  return z.pipe(z.union([z.number(), digits], { error }), range)
}

/** `true`, `false` or, from a variable, their text. */
export function boolean() {
  const word = z.string().check(z.toLowerCase(), z.regex(/^(true|false)$/))
  const fromWord = z.pipe(
    word,
    z.transform((text) => text === 'true'),
  )
  return z.union([z.boolean(), fromWord], { error: 'must be true or false' })
}

/** A size or a duration, as `parse` reads it, within these bounds. */
export function quantity(
  parse: (given: string | number) => number | undefined,
  error: string,
  least = 0,
  most = Number.POSITIVE_INFINITY,
) {
  const isValid = (given: string | number) => {
    const amount = parse(given)
    return amount !== undefined && amount >= least && amount <= most
  }
  return z.pipe(
    z.union([z.string(), z.number()], { error }).check(z.refine(isValid, error)),
    z.transform((given) => Number(parse(given))),
  )
}

/** In milliseconds. A bare number is refused: `every = 24` could mean hours as well as seconds. */
export function durationWithUnit(error: string, leastMs?: number) {
  return quantity((given) => parseDuration(String(given)), error, leastMs)
}
