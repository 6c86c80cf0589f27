/** The analysis of a version's contents, and its filtering by the caller's permissions. */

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
import { parsePlaces } from '../../search/version-terms.ts'

/**
 * An item that is visible only to callers who may read all of its `places`, in addition to the
 * analysed version. `places` is a comma-separated list of `<repository>` or
 * `<repository>/<groupId>`.
 */
export type WithPlaces<T> = T & { readonly places?: string | undefined }

/** Something that the analysis could not read or identify. The default `weight` is `unread`. */
export type Gap = WithPlaces<{ readonly text: string; readonly weight?: GapWeight | undefined }>

/**
 * The phrase for a missing file in a gap's text. For a caller who may not read everything, an
 * advisory check appends that the file may be hidden instead.
 */
export const NOT_HERE = 'not here'

/** Awaited at each step of an analysis, so that background work can yield to builds. */
export type OnStep = () => Promise<void>

export type Analysis = {
  /** The libraries found. A library appears once for each kind of evidence. */
  readonly components: readonly WithPlaces<Component>[]
  readonly unidentified: readonly WithPlaces<Unidentified>[]
  readonly gaps: readonly Gap[]
  /** Each `artifactId:version` that may change the result once it is stored. `*` is any version. */
  readonly awaited: readonly string[]
  /** Absent in analyses that were stored by releases before 0.6.0. */
  readonly inputs?: readonly AnalysisInput[] | undefined
}

/** A dependency file that an analysis looked up, or a version range that it resolved. */
export type AnalysisInput = Coordinates & {
  /** Digest of the file, or of the versions in the range. Absent for a missing file. */
  readonly digest?: string
  readonly repository?: string
  readonly isHosted?: true
}

/**
 * Length above which `places` is reduced to whole repositories, without groupIds. The index repeats
 * `places` for every library.
 */
const PLACES_LENGTH_MAX = 1_000

export function joinPlaces(...all: readonly (string | undefined)[]): string | undefined {
  const listOf = (names: string[]) => [...new Set(names)].sort().join()
  const names = all.flatMap((places) => (places ? places.split(',') : []))
  const joined = listOf(names)
  if (joined.length <= PLACES_LENGTH_MAX) return joined || undefined
  return listOf(names.map((name) => name.replace(/\/.*/, '')))
}

export function mayRead(principal: Principal, { places }: WithPlaces<object>): boolean {
  return places === undefined || parsePlaces(places).every((place) => principal.may('read', place))
}

export function worstFirst(gaps: readonly Gap[]): Gap[] {
  const precedence = ({ weight = 'unread' }: Gap) => GAP_WEIGHTS.indexOf(weight)
  return gaps.toSorted((a, b) => precedence(a) - precedence(b))
}

/** Returns the weight of the worst gap, or undefined if the analysis is complete. */
export function worstGapOf({ unidentified, gaps }: Analysis): GapWeight | undefined {
  const [worst] = worstFirst(gaps)
  if (worst !== undefined) return worst.weight ?? 'unread'
  return unidentified.length > 0 ? 'unidentified' : undefined
}

/**
 * Returns the contents that the principal may see. Hidden entries are reported as a gap, so that
 * the result is not mistaken for complete.
 */
export function visibleTo(principal: Principal, analysis: Analysis): Contents {
  const isVisible = (item: WithPlaces<object>) => mayRead(principal, item)
  const libraries = [...Map.groupBy(analysis.components, formatGav).values()]
  const components = libraries.flatMap(
    (occurrences) => mergeOccurrences(occurrences.filter(isVisible)) ?? [],
  )
  // List whole jars, which have a checksum, before loose classes: they are the bigger risk.
  const rank = ({ sha1 }: Unidentified) => (sha1 ? 0 : 1)
  const unidentified = analysis.unidentified
    .filter(isVisible)
    .map(withoutPlaces)
    .sort((a, b) => rank(a) - rank(b))
  const gaps = analysis.gaps.filter(isVisible)
  const total = libraries.length + analysis.unidentified.length + analysis.gaps.length
  const hiddenCount = total - components.length - unidentified.length - gaps.length
  if (hiddenCount > 0) {
    const entries = showCount(hiddenCount, 'entry', 'entries')
    gaps.push({
      text: `${entries} hidden because you do not have permission to read the POMs involved`,
    })
  }
  // List the version itself first, and then the libraries by name.
  const sortKey = (it: Component) => `${it.evidence === 'itself' ? 0 : 1}${formatGav(it)}`
  components.sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1))
  // Include hidden gaps, so that an aborted scan is reported even if its location is hidden.
  const worstGap = worstGapOf({ ...analysis, gaps: [...analysis.gaps, ...gaps] })
  return { components, unidentified, gaps: worstFirst(gaps).map(({ text }) => text), worstGap }
}

/**
 * Merges the occurrences of a library into the one with the strongest evidence. If a bundled
 * library is also a transitive dependency, `neededBy` is its dependency chain.
 */
export function mergeOccurrences(
  occurrences: readonly WithPlaces<Component>[],
): Component | undefined {
  const [best] = occurrences.toSorted(
    (a, b) => EVIDENCE.indexOf(a.evidence) - EVIDENCE.indexOf(b.evidence),
  )
  if (best === undefined) return undefined
  const transitive = occurrences.find(
    (it) => it !== best && it.evidence === 'dependency' && it.chain.length > 0,
  )
  const isBundled = best.evidence !== 'dependency' && best.evidence !== 'itself'
  const component = withoutPlaces(best)
  return isBundled && transitive ? { ...component, neededBy: transitive.chain } : component
}

function withoutPlaces<T extends object>({ places: _, ...item }: WithPlaces<T>): T {
  return item as T
}
