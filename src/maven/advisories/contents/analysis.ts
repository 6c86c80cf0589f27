/** What is known of a version's contents, and the part of it that one reader may see. Pure. */

import { GAP_WEIGHTS } from '../../../api-types/advisories-text.ts'
import {
  type Component,
  type Contents,
  EVIDENCE,
  type GapWeight,
  type Unidentified,
} from '../../../api-types/contents.ts'
import { showCount } from '../../../base/text.ts'
import type { Principal } from '../../../slice/index.ts'
import { type Coordinates, formatGav } from '../../model/coordinates.ts'
import { placesIn } from '../../search/version-terms.ts'

/** `places` are what a reader must be allowed to read, besides the version, to be told of it. */
export type Placed<T> = T & { readonly places?: string | undefined }

/** Without a weight, something was not read. */
export type Gap = Placed<{ readonly text: string; readonly weight?: GapWeight | undefined }>

export type Analysis = {
  /** A library that is known in several ways is here several times. */
  readonly components: readonly Placed<Component>[]
  readonly unidentified: readonly Placed<Unidentified>[]
  readonly gaps: readonly Gap[]
  /** `artifactId:version` of what may change the result when it is stored; `*` is any version. */
  readonly awaited: readonly string[]
  /** Absent in what releases before 0.6.0 have stored. */
  readonly inputs?: readonly Input[] | undefined
}

/** A dependency's file that an analysis has looked for, or a version range that it has resolved. */
export type Input = Coordinates & {
  /** Of the file, or of the versions in the range. Absent for a missing file. */
  readonly digest?: string
  readonly repository?: string
  readonly isHosted?: true
}

/** Each posting repeats the places. A longer list names whole repositories in place of groups. */
const PLACES_LENGTH_MAX = 1_000

export function joinPlaces(...all: readonly (string | undefined)[]): string | undefined {
  const listOf = (names: string[]) => [...new Set(names)].sort().join()
  const names = all.flatMap((places) => (places ? places.split(',') : []))
  const joined = listOf(names)
  if (joined.length <= PLACES_LENGTH_MAX) return joined || undefined
  return listOf(names.map((name) => name.replace(/\/.*/, '')))
}

export function mayRead(principal: Principal, { places }: Placed<object>): boolean {
  return places === undefined || placesIn(places).every((place) => principal.may('read', place))
}

export function worstFirst(gaps: readonly Gap[]): Gap[] {
  const rank = ({ weight = 'unread' }: Gap) => GAP_WEIGHTS.indexOf(weight)
  return gaps.toSorted((a, b) => rank(a) - rank(b))
}

/** Undefined when all is known. */
export function worstGapOf({ unidentified, gaps }: Analysis): GapWeight | undefined {
  const [worst] = worstFirst(gaps)
  if (worst !== undefined) return worst.weight ?? 'unread'
  return unidentified.length > 0 ? 'unidentified' : undefined
}

/** What is hidden from the reader is a gap, so that the rest is not taken for all. */
export function visibleTo(principal: Principal, analysis: Analysis): Contents {
  const isVisible = (item: Placed<object>) => mayRead(principal, item)
  const libraries = [...Map.groupBy(analysis.components, formatGav).values()]
  const components = libraries.flatMap((ways) => merged(ways.filter(isVisible)) ?? [])
  // A whole jar, which has a checksum, is worse than some classes.
  const unidentified = analysis.unidentified
    .filter(isVisible)
    .map(withoutPlaces)
    .sort((a, b) => Number(!a.sha1) - Number(!b.sha1))
  const gaps = analysis.gaps.filter(isVisible)
  const all = libraries.length + analysis.unidentified.length + analysis.gaps.length
  const hidden = all - components.length - unidentified.length - gaps.length
  if (hidden > 0) {
    const entries = showCount(hidden, 'entry', 'entries')
    gaps.push({
      text: `${entries} hidden because you do not have permission to read the POMs involved`,
    })
  }
  const rank = (it: Component) => `${it.evidence === 'itself' ? 0 : 1}${formatGav(it)}`
  components.sort((a, b) => (rank(a) < rank(b) ? -1 : 1))
  // An aborted scan counts even if the reader may not know where.
  const worstGap = worstGapOf({ ...analysis, gaps: [...analysis.gaps, ...gaps] })
  return { components, unidentified, gaps: worstFirst(gaps).map(({ text }) => text), worstGap }
}

/** The most certain of the ways in which one library is known, with the dependencies that bring it. */
export function merged(ways: readonly Placed<Component>[]): Component | undefined {
  const [best] = ways.toSorted(
    (a, b) => EVIDENCE.indexOf(a.evidence) - EVIDENCE.indexOf(b.evidence),
  )
  if (best === undefined) return undefined
  const needed = ways.find(
    (it) => it !== best && it.evidence === 'dependency' && it.chain.length > 0,
  )
  const isPacked = best.evidence !== 'dependency' && best.evidence !== 'itself'
  return { ...withoutPlaces(best), ...(isPacked && needed && { neededBy: needed.chain }) }
}

function withoutPlaces<T extends object>({ places: _, ...item }: Placed<T>): T {
  return item as T
}
