import * as z from 'zod'
import { err, type Result } from '../../../base/result.ts'
import {
  type AdminCall,
  type AdminMethod,
  type AdminMethodInfo,
  type AdminRefusal,
  describeIssues,
  invalidInputsOf,
} from '../../../slice/index.ts'

/** Sends an admin call to a service that runs in its own process. */
export type AdminTransport = (
  method: string,
  input: unknown,
  call: AdminCall,
) => Promise<Result<unknown, AdminRefusal>>

/**
 * Returns the admin methods that a service descriptor lists. The node validates each input against
 * the method's JSON Schema, so that the service needs no validation library.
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
        const inputs = invalidInputsOf(parsed.error)
        return err({ kind: 'invalid', detail: describeIssues(parsed.error), inputs })
      },
    }
  })
}
