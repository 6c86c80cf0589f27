import type * as z from 'zod/mini'
import { err, ok, type Result } from '../../../base/result.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'

/** Validates a request before it is sent, and reports the first invalid value as a usage error. */
export function checkUsage<T>(schema: z.ZodMiniType<T>, request: object): Result<T, Failure> {
  const parsed = schema.safeParse(request, { error: () => 'is not valid here' })
  if (parsed.success) return ok(parsed.data)
  const [issue] = parsed.error.issues
  const { path = [], message = '' } = issue ?? {}
  const value = valueAt(request, path)
  const subject = typeof value === 'string' ? JSON.stringify(value) : String(path[0])
  return err(badUsage(`${subject} ${message}`))
}

/** Returns the nested value at `path`, or undefined if a key is missing. */
function valueAt(root: object, path: readonly PropertyKey[]): unknown {
  let value: unknown = root
  for (const key of path) value = Object(value)[key]
  return value
}
