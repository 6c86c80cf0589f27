import type * as z from 'zod/mini'
import type { Role, ScopedRole } from '../../../api-types/tokens.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { Session } from '../../session/session.ts'

export type RoleFlags = {
  readonly role: Role
  readonly group?: readonly string[]
  readonly blueprint?: string
}

export function scopedRoleOf({ role, group, blueprint }: RoleFlags, session: Session): ScopedRole {
  const repositories = session.repositories.length === 0 ? undefined : [...session.repositories]
  return { role, repositories, groupIds: group, blueprint }
}

/** Validates a request before it is sent, and reports the first invalid value as a usage error. */
export function checkUsage<T>(schema: z.ZodMiniType<T>, request: object): Result<T, Failure> {
  const parsed = schema.safeParse(request, { error: () => 'is not valid here' })
  if (parsed.success) return ok(parsed.data)
  const [{ path = [], message = '' } = {}] = parsed.error.issues
  const value = path.reduce<unknown>((parent, key) => Object(parent)[key], request)
  const subject = typeof value === 'string' ? JSON.stringify(value) : String(path[0])
  return err(badUsage(`${subject} ${message}`))
}

/**
 * Prints a server warning to stderr, except with `--json`, where the output already contains it.
 */
export function warn({ json, environment }: Session, warning: string | undefined): void {
  if (warning !== undefined && !json) environment.stderr.write(`warning: ${plain(warning)}\n`)
}

/** Formats a time as a UTC date. Returns `fallback` if the time is undefined. */
export function showDay(timeMs: number | undefined, fallback: string): string {
  return timeMs === undefined ? fallback : new Date(timeMs).toISOString().slice(0, 10)
}
