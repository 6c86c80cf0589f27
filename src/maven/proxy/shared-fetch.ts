import type { Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ArrivingFile } from './arriving-file.ts'
import type { FetchOutcome } from './fetch-outcome.ts'

/** A fetch shared by all clients that request the file. It continues if they disconnect. */
export class SharedFetch {
  /** Resolves with the outcome after the last attempt. */
  readonly outcome: Promise<Result<FetchOutcome, Refusal>>
  #readable = Promise.withResolvers<ArrivingFile>()
  #file: ArrivingFile | undefined

  constructor(work: (fetch: SharedFetch) => Promise<Result<FetchOutcome, Refusal>>) {
    this.outcome = work(this)
  }

  /** The file, from its verification until its record is written. */
  get verifiedFile(): ArrivingFile | undefined {
    const body = this.#file?.body
    if (body?.sums === undefined) return undefined
    return body.isReadableFromStart ? this.#file : undefined
  }

  /** Hands the arriving file to the waiting clients. Each attempt may call this. */
  readonly offer = (file: ArrivingFile): void => {
    this.#file = file
    this.#readable.resolve(file)
  }

  /** Marks the attempt as failed, so that new clients wait for the next attempt. */
  readonly fail = (): void => {
    if (this.#file !== undefined) this.#readable = Promise.withResolvers()
    this.#file = undefined
  }

  /** Resolves when a file becomes readable or the fetch finishes, whichever happens first. */
  whenReadable(): Promise<ArrivingFile | { readonly kind: 'ended' }> {
    return Promise.race([
      this.#readable.promise,
      this.outcome.then(() => ({ kind: 'ended' }) as const),
    ])
  }
}
