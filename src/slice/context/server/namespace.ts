import { createHash } from 'node:crypto'
import { assert } from '../../../base/assert.ts'
import type { BlobReference } from '../../../base/ids.ts'

/** What the 64 characters of a space's name leave for the two names. */
const NAMES_LENGTH_MAX = 58

/** Where the data of one service is stored. These names are in data directories and backups. */
export class Namespace {
  readonly controlPrefix: string
  readonly #service: string
  readonly #referencePrefix: string

  constructor(service: string) {
    this.#service = service
    this.controlPrefix = `service/${service}/`
    this.#referencePrefix = createHash('sha256').update(service).digest('hex').slice(0, 12)
  }

  /** `s5-flags-values`. The length keeps `a-b` with `c` apart from `a` with `b-c`. */
  space(name: string, isEventual: boolean): string {
    const service = this.#service
    const lengthMax = NAMES_LENGTH_MAX - service.length
    assert(
      name.length <= lengthMax,
      `the name of the storage space exceeds ${lengthMax} characters`,
    )
    return `${isEventual ? 'e' : 's'}${service.length}-${service}-${name}`
  }

  /**
   * All services share the blobs, so equal bytes are stored once. A reference begins with a hash of
   * its service's name: who may read a blob follows from its manifest, also after a restore.
   */
  reference(nonce: string): BlobReference {
    return (this.#referencePrefix + nonce) as BlobReference
  }

  owns(reference: BlobReference): boolean {
    return reference.startsWith(this.#referencePrefix)
  }
}
