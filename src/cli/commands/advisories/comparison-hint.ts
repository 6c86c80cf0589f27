import type { Upgrade } from '../../../api-types/findings.ts'
import { libraryOf } from '../../../api-types/upgrades-text.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { plain } from '../../../client/plain.ts'

/** Returns the command for the most urgent upgrade, as the pattern for the others. */
export function comparisonHint(
  upgrades: readonly Pick<Upgrade, 'component' | 'to'>[] = [],
): string[] {
  const first = upgrades.find(({ to }) => to !== undefined)
  if (first?.to === undefined) return []
  const command = `aether diff ${shellWord(libraryOf(first.component))} ${shellWord(first.to)} --from-used`
  return [plain(`See what an upgrade would break: ${command}`)]
}
