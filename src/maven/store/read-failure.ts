/** Carries a refusal through code that can only throw: an iteration, or a source of POMs. */
import { err, ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'

export class ReadFailure extends Error {
  readonly refusal: Refusal

  constructor(why: Refusal) {
    super(why.detail)
    this.refusal = why
  }
}

export function orThrow<T>(read: Result<T, Refusal>): T {
  if (read.ok) return read.value
  throw new ReadFailure(read.error)
}

/** Turns a `ReadFailure` back into a value. */
export async function orRefusal<T>(reading: Promise<T>): Promise<Result<T, Refusal>> {
  try {
    return ok(await reading)
  } catch (cause) {
    if (cause instanceof ReadFailure) return err(cause.refusal)
    throw cause
  }
}
