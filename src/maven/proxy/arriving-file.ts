import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import type { FileRecord, Sums } from '../store/record.ts'
import type { SharedBody } from './shared-body.ts'

/** A file that clients can read while it is fetched from an upstream. */
export type ArrivingFile = Pick<FileRecord, 'sizeBytes' | 'timeMs'> & {
  readonly kind: 'arriving'
  /** The proxy repository that is fetching the file. */
  readonly repository: string
  readonly lastModified: string | undefined
  /** The redirect target, if it belongs to another proxy. See `Origin`. */
  readonly redirectedTo: string | undefined
  /** The group members that were skipped. See `Origin`. */
  readonly standsInFor: readonly string[] | undefined
  /**
   * The checksums that the upstream announced. They are verified once the body can be fully read.
   */
  readonly sums: Partial<Sums>
  readonly body: SharedBody
}

/** Result of a fetch: `copied` if a proxy has cached the file, `absent` if no upstream has it. */
export type FetchOutcome = { readonly kind: 'copied' } | { readonly kind: 'absent' }

const COPIED: Result<FetchOutcome, never> = ok({ kind: 'copied' })
export const ABSENT: Result<FetchOutcome, never> = ok({ kind: 'absent' })

export function fetchOutcomeOf(hasCopy: Result<boolean, Refusal>): Result<FetchOutcome, Refusal> {
  if (!hasCopy.ok) return hasCopy
  return hasCopy.value ? COPIED : ABSENT
}

/** A fetch shared by all clients that request the file. It continues if they disconnect. */
export class Fetch<Outcome> {
  /** Resolves with the outcome after the last attempt. */
  readonly ended: Promise<Outcome>
  #begun = Promise.withResolvers<ArrivingFile>()
  #file: ArrivingFile | undefined

  constructor(work: (fetch: Fetch<Outcome>) => Promise<Outcome>) {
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
