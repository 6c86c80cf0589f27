import type { Upgrade } from '../../../api-types/findings.ts'
import { libraryOf } from '../../../api-types/upgrades-text.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { plain } from '../../../client/plain.ts'

/** Names each family's common version, and the command that checks the most urgent upgrade. */
export function comparisonHint(upgrades: readonly Omit<Upgrade, 'unfixed'>[] = []): string[] {
  const first = upgrades.find(({ to }) => to !== undefined)
  if (first?.to === undefined) return []
  const { family } = first
  const words = family?.libraries.map((it) => `${it}:${family.to}`) ?? [
    libraryOf(first.component),
    first.to,
  ]
  const command = ['aether', 'diff', ...words, '--from-used'].map(shellWord).join(' ')
  const families = new Set(upgrades.flatMap(describeFamily))
  return [...families, `See what an upgrade would break: ${command}`].map(plain)
}

function describeFamily({ component, family }: Omit<Upgrade, 'unfixed'>): string[] {
  if (family === undefined) return []
  const [groupId, , version] = component.split(':')
  const names = family.libraries.map((it) => it.split(':')[1]).join(', ')
  return [`Upgrade together in ${groupId}: ${names}: ${version} → ${family.to}`]
}
