import { type BuildAccess, DEFAULT_ID } from '../../../base/build-settings/snippet.ts'
import { shellWord } from '../../../base/shell-word.ts'

/** Returns `command` with the options that make it write the given settings. */
export function withSettingsOptions(
  command: string,
  { id, mirrorOf, isParallel }: Pick<BuildAccess, 'id' | 'mirrorOf' | 'isParallel'>,
): string {
  const words = [command]
  if (isParallel) words.push('--parallel')
  if (id !== DEFAULT_ID) words.push('--id', shellWord(id))
  if (mirrorOf !== undefined) words.push('--mirror-of', shellWord(mirrorOf))
  return words.join(' ')
}
