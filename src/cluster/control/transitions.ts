import { assert } from '../../base/assert.ts'
import type { RequestId } from '../../base/ids.ts'
import type { ControlChange, Revision } from '../../base/port.ts'
import { digestText } from '../../base/text-digest.ts'

/** The changes of one command. Deleting a missing key is none. */
export type Transition = {
  readonly revision: Revision
  readonly requestId: RequestId
  readonly changes: readonly ControlChange[]
}

/**
 * Enough for a watcher that was away for a while; after a longer absence it has to list the keys
 * again.
 */
const RETAINED_MAX = 1_024

/**
 * Bounds the memory of the retained values: ten times what a cluster's configuration usually comes
 * to.
 */
const RETAINED_BYTES_MAX = 4 * 1_024 * 1_024

/**
 * The last transitions of the control state, without gaps, by revision and by request. Every
 * request has a new id, and V8 would internalize each for a `Map`. So ids are hashed into buckets
 * instead: the transitions of a bucket form a chain, the latest first, which ends at the first that
 * is not retained any more. Digests, sizes and chains are in arrays of numbers, since the
 * transitions themselves have long left the caches of the processor.
 */
export class Transitions {
  /** Each transition has the place `revision % RETAINED_MAX`, here and in the next three arrays. */
  readonly #ring = new Array<Transition | undefined>(RETAINED_MAX).fill(undefined)
  readonly #sizes = new Uint32Array(RETAINED_MAX)
  /** The digests of the request ids. */
  readonly #digests = new Uint32Array(RETAINED_MAX)
  /** The revision of the next older transition in the same bucket. */
  readonly #earlier = new Float64Array(RETAINED_MAX)
  /** The latest revision in each bucket. A request is in the bucket `digest % RETAINED_MAX`. */
  readonly #latest = new Float64Array(RETAINED_MAX)
  #oldest: Revision = 1
  #revision: Revision = 0
  #sizeBytes = 0

  /** The latest; 0 before the first. */
  get revision(): Revision {
    return this.#revision
  }

  /** Retains the next one and drops the oldest. */
  add(transition: Transition): void {
    const { revision, requestId } = transition
    const isFirst = this.#revision === 0
    assert(
      isFirst || revision === this.#revision + 1,
      'control state revisions are not consecutive',
    )
    if (isFirst) this.#oldest = revision
    const sizeBytes = sizeOf(transition)
    while (this.#oldest < revision && this.#isFull(sizeBytes)) this.#dropOldest()
    const place = revision % RETAINED_MAX
    const digest = digestText(requestId)
    const bucket = digest % RETAINED_MAX
    this.#ring[place] = transition
    this.#sizes[place] = sizeBytes
    this.#digests[place] = digest
    this.#earlier[place] = this.#latest[bucket] as Revision
    this.#latest[bucket] = revision
    this.#revision = revision
    this.#sizeBytes += sizeBytes
  }

  /** The transition of a request, if it is retained. */
  find(requestId: RequestId): Transition | undefined {
    const digest = digestText(requestId)
    let revision = this.#latest[digest % RETAINED_MAX] as Revision
    while (revision >= this.#oldest) {
      const place = revision % RETAINED_MAX
      const transition = this.#digests[place] === digest ? this.#ring[place] : undefined
      if (transition?.requestId === requestId) return transition
      revision = this.#earlier[place] as Revision
    }
    return undefined
  }

  /**
   * The transitions after `revision`, or all, oldest first; undefined when some of them are not
   * retained any more.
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
    this.#latest.fill(0)
    this.#oldest = 1
    this.#revision = 0
    this.#sizeBytes = 0
  }

  #isFull(sizeBytes: number): boolean {
    const count = this.#revision - this.#oldest + 1
    return count >= RETAINED_MAX || this.#sizeBytes + sizeBytes > RETAINED_BYTES_MAX
  }

  #dropOldest(): void {
    const place = this.#oldest % RETAINED_MAX
    this.#sizeBytes -= this.#sizes[place] as number
    this.#ring[place] = undefined
    this.#oldest++
  }
}

/** About the memory it takes. */
function sizeOf({ changes }: Transition): number {
  let size = 100
  for (const { key, value } of changes) size += 100 + key.length + (value?.length ?? 0)
  return size
}
