import type { ReleaseOutcome } from '../../../api-types/lifecycle.ts'
import { showBytes } from '../../../base/quantity.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { plain } from '../../../client/plain.ts'

export function showAmount({
  files,
  bytes,
}: {
  readonly files: number
  readonly bytes: number
}): string {
  return `${showCount(files, 'file')}, ${showBytes(bytes)}`
}

/** Lists the modules that a command has included, and names the command for those it has left. */
export function moduleLines(
  { modules = [], otherModules }: ReleaseOutcome,
  state: string,
  quotedCommand: (quotedRoot: string) => string,
): readonly string[] {
  const indented = (names: readonly string[]) => names.map((name) => `  ${plain(name)}`)
  if (otherModules === undefined) return indented(modules)
  const { root, artifacts } = otherModules
  return [
    ...indented(modules),
    `Other modules of this release are ${state}:`,
    ...indented(artifacts),
    plain(`To include them: aether ${quotedCommand(shellWord(root))} --modules`),
  ]
}
