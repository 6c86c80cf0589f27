import type { Unavailable } from '../../../base/port.ts'
import { err, type Result } from '../../../base/result.ts'
import type { Method } from '../protocol.ts'
import type { Replies } from '../replies.ts'
import type { Request, RequestName } from '../requests.ts'

type Reply<Name> = Name extends Method
  ? { readonly json: Replies[Name]; readonly bytes?: readonly Uint8Array[] }
  : undefined

/** Handlers for the validated requests whose names begin with `Prefix`. */
export type Handlers<Prefix extends string = ''> = {
  readonly [Name in RequestName & `${Prefix}${string}`]: (
    request: Request<Name>,
    bytes: Uint8Array,
  ) => Promise<Reply<Name>>
}

export function unavailable(reason: string): Result<never, Unavailable> {
  return err({ kind: 'unavailable', reason })
}
