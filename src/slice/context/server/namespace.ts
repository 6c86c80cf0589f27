import { createHash } from 'node:crypto'
import { assert } from '../../../base/assert.ts'
import type { BlobReference } from '../../../base/ids.ts'

/**
 * Combined length limit of the service name and the space name. A stored space name has at most 64
 * characters.
 */
const NAMES_LENGTH_MAX = 58

/** Hex digits of a blob reference that identify the service. The nonce fills the other 20. */
const REFERENCE_PREFIX_LENGTH = 12

/** The storage names of one service. They are persisted in data directories and backups. */
export class Namespace {
  readonly controlPrefix: string
  readonly #service: string
  readonly #referencePrefix: string

  constructor(service: string) {
    this.#service = service
    this.controlPrefix = `service/${service}/`
    const nameHash = createHash('sha256').update(service).digest('hex')
    this.#referencePrefix = nameHash.slice(0, REFERENCE_PREFIX_LENGTH)
  }

  /**
   * Returns the stored name of a space, such as `s5-flags-values`. The service name's length
   * distinguishes the service `a-b` with the space `c` from the service `a` with the space `b-c`.
   */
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
   * Returns a blob reference that begins with a hash of the service name. All services share the
   * blob store, so equal content is stored once. The prefix lets a blob's manifest show who may
   * read it, even after a restore.
   */
  reference(nonce: string): BlobReference {
    return (this.#referencePrefix + nonce) as BlobReference
  }

  owns(reference: BlobReference): boolean {
    return reference.startsWith(this.#referencePrefix)
  }
}
