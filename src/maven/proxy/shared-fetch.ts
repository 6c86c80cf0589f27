import type { Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ArrivingFile } from './arriving-file.ts'
import type { FetchOutcome } from './fetch-outcome.ts'

/** A fetch shared by all clients that request the file. It continues if they disconnect. */
export class SharedFetch {
  /** Resolves with the outcome after the last attempt. */
  readonly ended: Promise<Result<FetchOutcome, Refusal>>
  #begun = Promise.withResolvers<ArrivingFile>()
  #file: ArrivingFile | undefined

  constructor(work: (fetch: SharedFetch) => Promise<Result<FetchOutcome, Refusal>>) {
    this.ended = work(this)
  }

  /** The file, from its verification until its record is written. */
  get verified(): ArrivingFile | undefined {
    return this.#file?.body.sums && this.#file.body.isReadableFromStart ? this.#file : undefined
  }

  /** Hands the arriving file to the waiting clients. Each attempt may call this. */
  readonly begin = (file: ArrivingFile): void => {
    this.#file = file
    this.#begun.resolve(file)
  }

  /** Marks the attempt as failed, so that new clients wait for the next attempt. */
  readonly fail = (): void => {
    if (this.#file !== undefined) this.#begun = Promise.withResolvers()
    this.#file = undefined
  }

  /** Resolves when a file becomes readable or the fetch finishes, whichever happens first. */
  begun(): Promise<ArrivingFile | { readonly kind: 'ended' }> {
    return Promise.race([this.#begun.promise, this.ended.then(() => ({ kind: 'ended' }) as const)])
  }
}
