import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import type { FileRecord, Sums } from '../store/record.ts'
import type { SharedBody } from './shared-body.ts'

/** A file that clients can read while it is fetched from an upstream. */
export type ArrivingFile = Pick<FileRecord, 'sizeBytes' | 'timeMs'> & {
  readonly kind: 'arriving'
  /** The proxy repository that fetches it. */
  readonly repository: string
  readonly lastModified: string | undefined
  /** These two are as in the `Origin` of its record. */
  readonly redirectedTo: string | undefined
  readonly standsInFor: readonly string[] | undefined
  /** As the upstream announced them. They are right if the body can be read to its end. */
  readonly sums: Partial<Sums>
  readonly body: SharedBody
}

/** `copied`: a proxy repository has the file now. `absent`: no upstream has it. */
export type FetchOutcome = { readonly kind: 'copied' } | { readonly kind: 'absent' }

const COPIED: Result<FetchOutcome, never> = ok({ kind: 'copied' })
export const ABSENT: Result<FetchOutcome, never> = ok({ kind: 'absent' })

export function fetchOutcomeOf(hasCopy: Result<boolean, Refusal>): Result<FetchOutcome, Refusal> {
  if (!hasCopy.ok) return hasCopy
  return hasCopy.value ? COPIED : ABSENT
}

/** One fetch, shared by all who want the file. It goes on when they leave. */
export class Fetch<Outcome> {
  /** When all attempts have ended. */
  readonly ended: Promise<Outcome>
  #begun = Promise.withResolvers<ArrivingFile>()
  #file: ArrivingFile | undefined

  constructor(work: (fetch: Fetch<Outcome>) => Promise<Outcome>) {
    this.ended = work(this)
  }

  /** The file, once it is verified and until its record is written. */
  get verified(): ArrivingFile | undefined {
    return this.#file?.body.sums && this.#file.body.isWhole ? this.#file : undefined
  }

  /** The file begins to arrive. Each attempt may call this. */
  readonly begin = (file: ArrivingFile): void => {
    this.#file = file
    this.#begun.resolve(file)
  }

  /** The attempt has failed. Clients that come now wait for the next one. */
  readonly fail = (): void => {
    if (this.#file !== undefined) this.#begun = Promise.withResolvers()
    this.#file = undefined
  }

  /** Whatever comes first: a file that can be read, or the end. */
  begun(): Promise<ArrivingFile | { readonly kind: 'ended' }> {
    return Promise.race([this.#begun.promise, this.ended.then(() => ({ kind: 'ended' }) as const)])
  }
}
