/** Collects an analysis. What exceeds a limit leaves a gap. Pure. */
import type { Component, Unidentified } from '../../../api-types/contents.ts'
import { showCount } from '../../../base/text.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { type Analysis, type Gap, type Placed, worstFirst } from './analysis.ts'
import { isIndexable } from './names.ts'

/** Application servers have 1,500 libraries. The limit holds for unidentified ones too. */
const LIBRARIES_MAX = 10_000

/** More gaps would not be read, and longer ones not fit into a value of the map. */
const GAPS_MAX = 200
const GAP_LENGTH_MAX = 1_000

/** Fits into the key of a posting. */
const AWAITABLE = /^[\w.-]{1,250}:[^:]{1,250}$/

const TOO_MANY: Gap = {
  text: `it has more than ${showCount(LIBRARIES_MAX, 'library', 'libraries')}, so its scan was aborted`,
  weight: 'aborted',
}

export class AnalysisDraft {
  /** By coordinates: the ways in which a library is known, one for each evidence. */
  readonly #libraries = new Map<string, Placed<Component>[]>()
  readonly #unidentified: Placed<Unidentified>[] = []
  readonly #gaps = new Map<string, Gap>()
  readonly #awaited = new Set<string>()

  get components(): Placed<Component>[] {
    return [...this.#libraries.values()].flat()
  }

  get gaps(): Gap[] {
    return worstFirst([...this.#gaps.values()])
  }

  add(gav: Gav, way: Placed<Pick<Component, 'evidence' | 'chain' | 'sha1'>>): void {
    const { groupId, artifactId, version } = gav
    const name = formatGav(gav)
    const ways = this.#libraries.get(name) ?? []
    if (!isIndexable(gav))
      this.addGap({ text: `${name} has no usable coordinates`, places: way.places })
    else if (ways.length === 0 && this.#libraries.size === LIBRARIES_MAX) this.addGap(TOO_MANY)
    else if (!ways.some(({ evidence }) => evidence === way.evidence)) {
      this.#libraries.set(name, [...ways, { groupId, artifactId, version, ...way }])
    }
  }

  addUnidentified(item: Placed<Unidentified>): void {
    if (this.#unidentified.length === LIBRARIES_MAX) this.addGap(TOO_MANY)
    else this.#unidentified.push(item)
  }

  /** A long text loses its start, since the fault is at its end. */
  addGap(gap: Gap): void {
    this.#gaps.set(gap.text, { ...gap, text: gap.text.slice(-GAP_LENGTH_MAX).toWellFormed() })
  }

  /** Takes `artifactId:version` of what may change the analysis when it is stored. */
  addAwaited(name: string): void {
    if (AWAITABLE.test(name) && this.#awaited.size < LIBRARIES_MAX) this.#awaited.add(name)
  }

  result(): Analysis {
    const { components, gaps } = this
    const { length } = gaps.splice(GAPS_MAX)
    if (length > 0) gaps.push({ text: `it has ${showCount(length, 'more gap')}` })
    return { components, unidentified: this.#unidentified, gaps, awaited: [...this.#awaited] }
  }
}
