/** Carries a `Refusal` through code that can only throw, such as an iterator or a POM source. */
import { err, ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'

export class ReadFailure extends Error {
  readonly refusal: Refusal

  constructor(reason: Refusal) {
    super(reason.detail)
    this.refusal = reason
  }
}

export function orThrow<T>(read: Result<T, Refusal>): T {
  if (read.ok) return read.value
  throw new ReadFailure(read.error)
}

/** Awaits the promise, and converts a thrown `ReadFailure` into an error result. */
export async function orRefusal<T>(reading: Promise<T>): Promise<Result<T, Refusal>> {
  try {
    return ok(await reading)
  } catch (cause) {
    if (cause instanceof ReadFailure) return err(cause.refusal)
    throw cause
  }
}
