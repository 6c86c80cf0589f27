/** Input schemas for the blueprint methods of services. */
import * as z from 'zod/mini'

/** Any JSON value, including null. */
export const JsonValue = z.custom<unknown>((value) => value !== undefined, 'is missing')

/**
 * Returns the schema of an object with exactly these fields. Its error message lists the fields.
 */
export function methodInput<Shape extends z.core.$ZodLooseShape>(shape: Shape) {
  return z.strictObject(
    shape,
    `the input must be an object with only these fields: ${Object.keys(shape).join(', ')}`,
  )
}
