import type { Contents } from '../../../api-types/contents.ts'
import { ok, type Result } from '../../../base/result.ts'
import type { Principal } from '../../../slice/index.ts'
import { formatGav } from '../../model/coordinates.ts'
import type { Refusal } from '../../model/refusal.ts'
import { visibleBlockOn } from '../../policy/access/hidden-blocks.ts'
import type { DownloadPolicy } from '../../policy/download-policy.ts'
import type { Repositories } from '../../repositories/repository.ts'
import type { Tree } from '../../store/tree.ts'

export type BlockedLibraryParts = {
  readonly repositories: Repositories
  readonly tree: Tree
  readonly policy: DownloadPolicy
}

/** Returns a warning for each blocked library that the module `name` needs or bundles. */
export async function blockedLibraryWarnings(
  parts: BlockedLibraryParts,
  principal: Principal,
  name: string,
  { components }: Contents,
): Promise<Result<readonly string[], Refusal>> {
  const warnings = new Set<string>()
  for (const component of components) {
    const block = await visibleBlockOn(parts, principal, component)
    if (!block.ok) return block
    const library = formatGav(component)
    if (block.value === undefined || library === name) continue
    const use = component.evidence === 'dependency' ? 'depends on' : 'contains'
    warnings.add(`${name} ${use} ${library}, which is blocked: ${block.value.reason}.`)
  }
  return ok([...warnings])
}
