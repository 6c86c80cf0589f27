import type { Needed } from '../../dependencies/stored-needs.ts'
import type { RemovalCause } from '../../write/removal.ts'
import { LISTED_MAX } from './surplus-builds.ts'

/** Collects why versions and files stay, for a preview. A real run lists nothing. */
export class KeptList {
  readonly #countMax: number
  readonly #byRule: Needed[] = []
  /** Listed last, so that `cleanup_include` narrows the preview of a large repository. */
  readonly #exempt: Needed[] = []

  constructor({ cause }: { readonly cause: RemovalCause | undefined }) {
    this.#countMax = cause === undefined ? LISTED_MAX : 0
  }

  add(artifact: string, reason: string, isExempt = false): void {
    const list = isExempt ? this.#exempt : this.#byRule
    if (list.length < this.#countMax) list.push({ artifact, reason })
  }

  get listed(): readonly Needed[] {
    return [...this.#byRule, ...this.#exempt].slice(0, this.#countMax)
  }
}
