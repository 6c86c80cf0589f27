/** Records what an analysis was derived from, and detects when that has changed. */
import { sha256Hex } from '../../../base/hash.ts'
import { type Coordinates, formatCoordinates } from '../../model/coordinates.ts'
import { parseVersionRange } from '../../model/version-range.ts'
import { fileOfKind } from '../../read/stored-versions.ts'
import type { Input } from './analysis.ts'
import { isIndexable } from './names.ts'
import type { StoredLibraries } from './stored-libraries.ts'

/** In hex digits. A replaced file keeps such a digest only by an effort of 2^64. */
const DIGEST_LENGTH = 16

/** Describes what builds get for these files and ranges now. Rejects with `ReadFailure`. */
export async function inputsOf(
  libraries: StoredLibraries,
  consulted: readonly Coordinates[],
): Promise<Input[]> {
  const unique = new Map(consulted.filter(isResolvable).map((it) => [formatCoordinates(it), it]))
  const inputs: Input[] = []
  for (const [, each] of [...unique].sort(([a], [b]) => (a < b ? -1 : 1)))
    inputs.push(await inputOf(libraries, each))
  return inputs
}

/** An evicted copy is no change, since builds get the same bytes again. Rejects with `ReadFailure`. */
export async function areCurrent(
  libraries: StoredLibraries,
  inputs: readonly Input[] = [],
): Promise<boolean> {
  for (const before of inputs) {
    const { digest, repository } = await inputOf(libraries, before)
    if (digest === before.digest && repository === before.repository) continue
    if (!(await libraries.isEvicted(before))) return false
  }
  return true
}

export function isRange({ version }: Coordinates): boolean {
  return parseVersionRange(version) !== undefined
}

function isResolvable(wanted: Coordinates): boolean {
  return isIndexable(isRange(wanted) ? { ...wanted, version: '1' } : wanted)
}

async function inputOf(libraries: StoredLibraries, wanted: Coordinates): Promise<Input> {
  const { groupId, artifactId, version, extension, classifier } = wanted
  const input = { groupId, artifactId, version, extension, ...(classifier && { classifier }) }
  const isWithin = parseVersionRange(version)
  if (isWithin !== undefined) {
    const versions = (await libraries.versions(groupId, artifactId)).filter(isWithin)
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
