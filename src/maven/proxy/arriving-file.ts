import type { FileRecord, Sums } from '../store/record.ts'
import type { SharedBody } from './shared-body.ts'

/** A file that clients can read while it is fetched from an upstream. */
export type ArrivingFile = Pick<FileRecord, 'sizeBytes' | 'timeMs'> & {
  /** The proxy repository that fetches it. */
  readonly repository: string
  readonly lastModified: string | undefined
  /** As the upstream announced them. They are right if the body can be read to its end. */
  readonly sums: Partial<Sums>
  readonly body: SharedBody
}

/** One fetch, shared by all who want the file. It goes on when they leave. */
export class Fetch<Outcome> {
  /** When all attempts have ended. */
  readonly ended: Promise<Outcome>
  #begun = Promise.withResolvers<ArrivingFile>()
  #hasBegun = false

  constructor(work: (fetch: Fetch<Outcome>) => Promise<Outcome>) {
    this.ended = work(this)
  }

  /** The file begins to arrive. Each attempt may call this. */
  readonly begin = (file: ArrivingFile): void => {
    this.#hasBegun = true
    this.#begun.resolve(file)
  }

  /** The attempt has failed. Clients that come now wait for the next one. */
  readonly fail = (): void => {
    if (this.#hasBegun) this.#begun = Promise.withResolvers()
    this.#hasBegun = false
  }

  /** Whatever comes first: a file that can be read, or the end. */
  begun(): Promise<ArrivingFile | Outcome> {
    return Promise.race([this.#begun.promise, this.ended])
  }
}
