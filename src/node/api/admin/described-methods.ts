import * as z from 'zod'
import { err, type Result } from '../../../base/result.ts'
import {
  type AdminCall,
  type AdminMethod,
  type AdminMethodInfo,
  type AdminRefusal,
  describeIssues,
} from '../../../slice/index.ts'

/** Carries a call to a service in its own process. */
export type AdminTransport = (
  method: string,
  input: unknown,
  call: AdminCall,
) => Promise<Result<unknown, AdminRefusal>>

/**
 * The admin methods that a descriptor lists. The node validates their input against its JSON
 * Schema, so that the service needs no library for that.
 */
export function describedMethods(
  infos: readonly AdminMethodInfo[],
  send: AdminTransport,
): AdminMethod[] {
  return infos.map((info) => {
    let schema: z.ZodType | undefined
    return {
      describe: () => info,
      async invoke(input, call) {
        schema ??= z.fromJSONSchema(info.input)
        const parsed = schema.safeParse(input)
        if (parsed.success) return send(info.name, parsed.data, call)
        return err({ kind: 'invalid', detail: describeIssues(parsed.error) })
      },
    }
  })
}
