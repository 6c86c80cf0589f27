/** Records what an analysis was derived from, and detects when that has changed. */
import { sha256Hex } from '../../../base/hash.ts'
import { type Coordinates, formatCoordinates } from '../../model/coordinates.ts'
import { parseVersionRange } from '../../model/version-range.ts'
import { fileOfKind } from '../../read/stored-versions.ts'
import type { AnalysisInput, OnStep } from './analysis.ts'
import { isIndexable } from './names.ts'
import type { StoredLibraries } from './stored-libraries.ts'

/** Digest length in hex digits. Forging a file with the same digest takes about 2^64 attempts. */
const DIGEST_LENGTH = 16

/**
 * Records what the given files and version ranges currently resolve to. Rejects with `ReadFailure`.
 */
export async function readInputs(
  libraries: StoredLibraries,
  consulted: readonly Coordinates[],
  onStep?: OnStep,
): Promise<AnalysisInput[]> {
  const unique = new Map(consulted.filter(isResolvable).map((it) => [formatCoordinates(it), it]))
  const sorted = [...unique].sort(([a], [b]) => (a < b ? -1 : 1))
  const inputs: AnalysisInput[] = []
  for (const [, coordinates] of sorted) {
    await onStep?.()
    inputs.push(await readInput(libraries, coordinates))
  }
  return inputs
}

/**
 * Reports whether all inputs are unchanged. An evicted file counts as unchanged, because builds
 * would fetch the same bytes again. Rejects with `ReadFailure`.
 */
export async function areCurrent(
  libraries: StoredLibraries,
  inputs: readonly AnalysisInput[] = [],
  onStep?: OnStep,
): Promise<boolean> {
  for (const recorded of inputs) {
    await onStep?.()
    const { digest, repository } = await readInput(libraries, recorded)
    if (digest === recorded.digest && repository === recorded.repository) continue
    if (!(await libraries.isEvicted(recorded))) return false
  }
  return true
}

export function isRange({ version }: Coordinates): boolean {
  return parseVersionRange(version) !== undefined
}

/** Reports whether the coordinates can be looked up. For a range, only the IDs are validated. */
function isResolvable(wanted: Coordinates): boolean {
  return isIndexable(isRange(wanted) ? { ...wanted, version: '1' } : wanted)
}

async function readInput(libraries: StoredLibraries, wanted: Coordinates): Promise<AnalysisInput> {
  const { groupId, artifactId, version, extension, classifier } = wanted
  const input = { groupId, artifactId, version, extension, ...(classifier && { classifier }) }
  const isInRange = parseVersionRange(version)
  if (isInRange !== undefined) {
    const versions = (await libraries.versions(groupId, artifactId)).filter(isInRange)
    return { ...input, digest: sha256Hex(versions.join()).slice(0, DIGEST_LENGTH) }
  }
  const file = fileOfKind(await libraries.files(wanted), extension, classifier)
  if (file === undefined) return input
  return {
    ...input,
    digest: file.stored.record.sums.sha256.slice(0, DIGEST_LENGTH),
    repository: file.repository,
    ...(!libraries.isFromUpstream(file) && { isHosted: true }),
  }
}
