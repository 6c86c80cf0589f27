/** Accumulates the results of an analysis, within size limits. */
import type { Component, Unidentified } from '../../../api-types/contents.ts'
import { showCount } from '../../../base/text.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { type Analysis, type Gap, type WithPlaces, worstFirst } from './analysis.ts'
import { isIndexable } from './names.ts'

/**
 * Separate limit on identified, unidentified and awaited libraries. An application server has about
 * 1,500.
 */
const LIBRARIES_MAX = 10_000

/**
 * Limits on the number of gaps and the length of their texts. Nobody would read more, and the texts
 * are stored in map values, whose size is limited.
 */
const GAPS_MAX = 200
const GAP_LENGTH_MAX = 1_000

/** Matches an `artifactId:version` that fits into a posting key. */
const AWAITABLE = /^[\w.-]{1,250}:[^:]{1,250}$/

const TOO_MANY_LIBRARIES: Gap = {
  text: `it has more than ${showCount(LIBRARIES_MAX, 'library', 'libraries')}, so its scan was aborted`,
  weight: 'aborted',
}

export class AnalysisDraft {
  /** Occurrences of each library by its coordinates, at most one per kind of evidence. */
  readonly #libraries = new Map<string, WithPlaces<Component>[]>()
  readonly #unidentified: WithPlaces<Unidentified>[] = []
  readonly #gaps = new Map<string, Gap>()
  readonly #awaited = new Set<string>()

  get components(): WithPlaces<Component>[] {
    return [...this.#libraries.values()].flat()
  }

  get gaps(): Gap[] {
    return worstFirst([...this.#gaps.values()])
  }

  add(gav: Gav, occurrence: WithPlaces<Pick<Component, 'evidence' | 'chain' | 'sha1'>>): void {
    const { groupId, artifactId, version } = gav
    const name = formatGav(gav)
    const occurrences = this.#libraries.get(name) ?? []
    if (!isIndexable(gav)) {
      this.addGap({ text: `${name} has no usable coordinates`, places: occurrence.places })
    } else if (occurrences.length === 0 && this.#libraries.size === LIBRARIES_MAX) {
      this.addGap(TOO_MANY_LIBRARIES)
    } else if (!occurrences.some(({ evidence }) => evidence === occurrence.evidence)) {
      this.#libraries.set(name, [...occurrences, { groupId, artifactId, version, ...occurrence }])
    }
  }

  addUnidentified(item: WithPlaces<Unidentified>): void {
    if (this.#unidentified.length === LIBRARIES_MAX) this.addGap(TOO_MANY_LIBRARIES)
    else this.#unidentified.push(item)
  }

  /** Adds a gap. A long text is truncated at its start, because the error comes at its end. */
  addGap(gap: Gap): void {
    this.#gaps.set(gap.text, { ...gap, text: gap.text.slice(-GAP_LENGTH_MAX).toWellFormed() })
  }

  /** Records an `artifactId:version` that may change the analysis once that version is stored. */
  addAwaited(name: string): void {
    if (AWAITABLE.test(name) && this.#awaited.size < LIBRARIES_MAX) this.#awaited.add(name)
  }

  result(): Analysis {
    const { components, gaps } = this
    const omitted = gaps.splice(GAPS_MAX)
    if (omitted.length > 0) gaps.push({ text: `it has ${showCount(omitted.length, 'more gap')}` })
    return { components, unidentified: this.#unidentified, gaps, awaited: [...this.#awaited] }
  }
}
