import { ok, type Result } from '../../base/result.ts'
import { nameOf } from '../../bundle-format/index.ts'
import type { Refusal } from '../model/refusal.ts'
import type { Reader } from '../read/reader.ts'
import type { Repository } from '../repositories/repository.ts'
import type { ImportedBundles } from './imported-bundles.ts'
import { PERMANENT_ERRORS } from './site-inventory.ts'
import { filesOfLine } from './wanted-rules.ts'

/**
 * Returns the versions whose POMs builds get from a proxy, and that the newest bundle lists. The
 * outside knows these names already, so a list may mention them.
 */
export async function bundledAmong(
  reader: Reader,
  bundles: ImportedBundles,
  repository: Repository,
  lines: readonly string[],
): Promise<Result<readonly string[], Refusal>> {
  if (lines.length === 0) return ok([])
  const sets = await bundles.sets()
  if (!sets.ok) return sets
  const names = new Set([...sets.value.values()].flat().map(nameOf))
  const bundled: string[] = []
  for (const line of lines) {
    const [pom] = filesOfLine(line)
    if (pom === undefined) continue
    const found = await reader.file(repository, pom)
    if (!found.ok && !PERMANENT_ERRORS.has(found.error.kind)) return found
    if (!found.ok || found.value.stored.record.origin === undefined) continue
    if (names.has(`${found.value.repository}/${pom.path}`)) bundled.push(line)
  }
  return ok(bundled)
}
