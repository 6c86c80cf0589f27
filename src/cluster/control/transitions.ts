import { assert } from '../../base/assert.ts'
import type { RequestId } from '../../base/ids.ts'
import type { ControlChange, Revision } from '../../base/port.ts'
import { digestText } from '../../base/text-digest.ts'

/** The changes made by one command. A delete of a missing key is not a change. */
export type Transition = {
  readonly revision: Revision
  readonly requestId: RequestId
  readonly changes: readonly ControlChange[]
}

/**
 * Maximum number of retained transitions, enough for a watcher that was briefly away. After a
 * longer absence, the watcher must list the keys again.
 */
const RETAINED_MAX = 1_024

/** Memory limit of the retained values: ten times the usual size of a cluster's configuration. */
const RETAINED_BYTES_MAX = 4 * 1_024 * 1_024

/** Estimated memory of a transition or a change, without its strings. */
const OBJECT_OVERHEAD_BYTES = 100

/**
 * The latest transitions of the control state, without gaps, indexed by revision and by request id.
 *
 * The request index is a custom hash table, because every request has a new id, and V8 would
 * internalize each id for a `Map`. The transitions in a bucket form a chain, newest first, which
 * ends at the first discarded transition. Digests, sizes and links are kept in typed arrays, since
 * the transition objects are rarely still in the CPU cache.
 */
export class Transitions {
  /**
   * Ring buffer of the transitions. It and the next three arrays are indexed by `revision %
   * RETAINED_MAX`.
   */
  readonly #ring = new Array<Transition | undefined>(RETAINED_MAX).fill(undefined)
  readonly #sizes = new Uint32Array(RETAINED_MAX)
  /** The digests of the request ids. */
  readonly #digests = new Uint32Array(RETAINED_MAX)
  /** The revision of the next older transition in the same bucket. */
  readonly #previousInBucket = new Float64Array(RETAINED_MAX)
  /** The latest revision in each bucket. A request is in the bucket `digest % RETAINED_MAX`. */
  readonly #bucketHeads = new Float64Array(RETAINED_MAX)
  #oldest: Revision = 1
  #revision: Revision = 0
  #sizeBytes = 0

  /** The latest revision, or 0 before the first transition. */
  get revision(): Revision {
    return this.#revision
  }

  /** Appends the next transition, and drops the oldest transitions if a limit is exceeded. */
  add(transition: Transition): void {
    const { revision, requestId } = transition
    const isFirst = this.#revision === 0
    assert(
      isFirst || revision === this.#revision + 1,
      'control state revisions are not consecutive',
    )
    if (isFirst) this.#oldest = revision
    const sizeBytes = sizeOf(transition)
    while (this.#oldest < revision && this.#hasNoRoomFor(sizeBytes)) this.#dropOldest()
    const index = revision % RETAINED_MAX
    const digest = digestText(requestId)
    const bucket = digest % RETAINED_MAX
    this.#ring[index] = transition
    this.#sizes[index] = sizeBytes
    this.#digests[index] = digest
    this.#previousInBucket[index] = this.#bucketHeads[bucket] as Revision
    this.#bucketHeads[bucket] = revision
    this.#revision = revision
    this.#sizeBytes += sizeBytes
  }

  /** Returns the transition of a request, if it is still retained. */
  find(requestId: RequestId): Transition | undefined {
    const digest = digestText(requestId)
    let revision = this.#bucketHeads[digest % RETAINED_MAX] as Revision
    while (revision >= this.#oldest) {
      const index = revision % RETAINED_MAX
      const transition = this.#digests[index] === digest ? this.#ring[index] : undefined
      if (transition?.requestId === requestId) return transition
      revision = this.#previousInBucket[index] as Revision
    }
    return undefined
  }

  /**
   * Returns the transitions after `revision`, oldest first, or undefined if some of them have been
   * discarded. By default, returns all retained transitions.
   */
  after(revision = this.#oldest - 1): readonly Transition[] | undefined {
    if (revision < this.#oldest - 1) return undefined
    const found: Transition[] = []
    for (let next = revision + 1; next <= this.#revision; next++) {
      found.push(this.#ring[next % RETAINED_MAX] as Transition)
    }
    return found
  }

  clear(): void {
    this.#ring.fill(undefined)
    this.#bucketHeads.fill(0)
    this.#oldest = 1
    this.#revision = 0
    this.#sizeBytes = 0
  }

  #hasNoRoomFor(sizeBytes: number): boolean {
    const count = this.#revision - this.#oldest + 1
    return count >= RETAINED_MAX || this.#sizeBytes + sizeBytes > RETAINED_BYTES_MAX
  }

  #dropOldest(): void {
    const index = this.#oldest % RETAINED_MAX
    this.#sizeBytes -= this.#sizes[index] as number
    this.#ring[index] = undefined
    this.#oldest++
  }
}

/** Estimates the memory that a transition takes, in bytes. */
function sizeOf({ changes }: Transition): number {
  let size = OBJECT_OVERHEAD_BYTES
  for (const { key, value } of changes) {
    size += OBJECT_OVERHEAD_BYTES + key.length + (value?.length ?? 0)
  }
  return size
}
