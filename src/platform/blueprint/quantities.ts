import * as z from 'zod'
import { parseBytes, parseDuration } from '../../base/quantity.ts'

/** An amount of memory, in bytes. */
export const Bytes = z
  .union([z.string(), z.number()], 'must be an amount of memory such as "512MB"')
  .transform((given, context) => {
    const bytes = parseBytes(given)
    if (bytes !== undefined) return bytes
    context.addIssue('must be an amount of memory such as "512MB"')
    return z.NEVER
  })

function duration(parse: (given: string | number) => number | undefined) {
  const rule = 'must be a duration such as "30s"'
  return z.union([z.string(), z.number()], rule).transform((given, context) => {
    const ms = parse(given)
    if (ms !== undefined) return ms
    context.addIssue(rule)
    return z.NEVER
  })
}

/** In milliseconds. */
export const Duration = duration(parseDuration)

/** The same, or `0` for no time. */
export const DurationOrZero = duration((given) =>
  /^0\s*(m?s|m)?$/.test(String(given)) ? 0 : parseDuration(given),
)
