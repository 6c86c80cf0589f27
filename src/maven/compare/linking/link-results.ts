import type { BrokenReference } from '../../../api-types/compare.ts'
import { FirstItems } from '../classes/steps.ts'
import { fail } from '../visible-files.ts'

/**
 * - `broken` is the upgrade's effect.
 * - `absent`: a class that linked before needs a library that is not on the class path at all.
 * - `still-absent` is the same, but other classes of the jar's old version missed that class too.
 * - `guarded` is one of these two, behind the class's own test for that library.
 * - `optional`: any other class has begun to need such a library.
 * - `note`: an absent library that the jar does without on this class path.
 * - `lost-supertype`: the caller links, but the verifier may reject it.
 */
export type LinkResult = {
  readonly kind:
    | 'broken'
    | 'absent'
    | 'still-absent'
    | 'guarded'
    | 'optional'
    | 'note'
    | 'already-broken'
    | 'lost-supertype'
  readonly reference: BrokenReference
}

/** Limit on the broken references of one jar. */
export const REFERENCES_MAX = 50_000

/** Collects the distinct results of one jar. */
export class LinkResults {
  readonly #results = new FirstItems<LinkResult>(REFERENCES_MAX)
  readonly #seen = new Set<string>()

  get items(): readonly LinkResult[] {
    return this.#results.items
  }

  /** Throws `ReadFailure` past the limit. */
  add(kind: LinkResult['kind'], reference: BrokenReference): void {
    const key = `${kind} ${reference.caller} ${reference.className} ${reference.memberId}`
    if (this.#seen.has(key)) return
    this.#seen.add(key)
    this.#results.add({ kind, reference })
    if (this.#results.total > this.items.length) {
      fail('too-large', 'It has too many broken references to list.')
    }
  }
}
