import * as z from 'zod/mini'
import { parseDuration } from '../base/quantity.ts'

/**
 * Returns the schema of an integer, given as a number or as digits from an environment variable.
 * Nothing else is coerced, so an empty variable is not read as 0.
 */
export function integer(min: number, max = Number.MAX_SAFE_INTEGER) {
  const limits = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`
  const error = `must be a whole number ${limits}`
  const digits = z.pipe(z.string().check(z.regex(/^\d+$/)), z.transform(Number))
  const range = z.int({ error }).check(z.minimum(min, { error }), z.maximum(max, { error }))
  return z.pipe(z.union([z.number(), digits], { error }), range)
}

/** Returns the schema of a boolean, which an environment variable gives as `true` or `false`. */
export function boolean() {
  const word = z.string().check(z.toLowerCase(), z.regex(/^(true|false)$/))
  const fromWord = z.pipe(
    word,
    z.transform((text) => text === 'true'),
  )
  return z.union([z.boolean(), fromWord], { error: 'must be true or false' })
}

/**
 * Returns the schema of a size or a duration that `parse` converts to a number within the bounds.
 */
export function quantity(
  parse: (value: string | number) => number | undefined,
  error: string,
  min = 0,
  max = Number.POSITIVE_INFINITY,
) {
  const isValid = (value: string | number) => {
    const amount = parse(value)
    return amount !== undefined && amount >= min && amount <= max
  }
  return z.pipe(
    z.union([z.string(), z.number()], { error }).check(z.refine(isValid, error)),
    z.transform((value) => Number(parse(value))),
  )
}

/**
 * Returns the schema of a duration, converted to milliseconds. A bare number is rejected, because
 * `every = 24` could mean hours or seconds.
 */
export function durationWithUnit(error: string, minMs?: number) {
  return quantity((value) => parseDuration(String(value)), error, minMs)
}
