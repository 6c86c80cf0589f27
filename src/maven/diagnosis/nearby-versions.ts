import { nearest } from '../../base/nearest.ts'
import { sortVersions } from '../model/version.ts'

/** Number of versions offered on each side of the missing one. More would not fit on a line. */
const NEIGHBOURS = 2

/**
 * Returns the versions that `missing` may have been meant as, highest first: its neighbours in
 * Maven's order, and the version with the most similar spelling.
 */
export function nearbyVersions(missing: string, versions: readonly string[]): string[] {
  const others = versions.filter((version) => version !== missing)
  const sorted = sortVersions([...others, missing])
  const position = sorted.indexOf(missing)
  const similar = nearest(missing, others)
  return sorted
    .filter((version, index) => version === similar || Math.abs(index - position) <= NEIGHBOURS)
    .filter((version) => version !== missing)
    .reverse()
}
