import type * as z from 'zod/mini'
import type { Result } from '../../base/result.ts'
import { type Callable, callWithProgress } from '../../client/api.ts'
import type { Failure } from '../../client/failure.ts'
import type { Immutable } from '../../slice/index.ts'
import { TaskProgress } from '../output/task-progress.ts'
import type { Session } from './session.ts'

/** Calls a service's admin method and shows its progress. `bytes` is a streamed request's body. */
export async function callAdmin<Input extends z.ZodMiniType, Output extends z.ZodMiniType>(
  session: Session,
  service: string,
  spec: Callable<Input, Output>,
  input: Immutable<z.input<Input>>,
  bytes?: Uint8Array,
): Promise<Result<Immutable<z.output<Output>>, Failure>> {
  using progress = new TaskProgress(session)
  return await callWithProgress(
    session.server,
    service,
    spec,
    input,
    (it) => progress.show(it),
    bytes,
  )
}
