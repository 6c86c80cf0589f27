import { parseBytes, parseDuration } from '../../base/quantity.ts'
import { quantity } from '../../slice/index.ts'

/** An amount of memory, in bytes. */
export const Bytes = quantity(parseBytes, 'must be an amount of memory such as "512MB"')

const DURATION_RULE = 'must be a duration such as "30s"'

/** A duration, parsed to milliseconds. A bare number means seconds. */
export const Duration = quantity(parseDuration, DURATION_RULE)

/** A duration that may also be `0`. */
export const DurationOrZero = quantity((value) => {
  const isZero = /^0\s*(ms|s|m)?$/.test(String(value))
  return isZero ? 0 : parseDuration(value)
}, DURATION_RULE)
