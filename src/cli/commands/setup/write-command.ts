import { DEFAULT_ID } from '../../../base/build-settings/snippet.ts'
import { shellWord } from '../../../base/shell-word.ts'
import type { WriteRequest } from './user-files.ts'

/** Returns `command` with the options that make it write the given settings. */
export function withSettingsOptions(
  command: string,
  access: Pick<WriteRequest['access'], 'id' | 'givenId' | 'mirrorOf' | 'isParallel'>,
): string {
  const { givenId: id = access.id, mirrorOf, isParallel } = access
  const words = [command]
  if (isParallel) words.push('--parallel')
  if (id !== DEFAULT_ID) words.push('--id', shellWord(id))
  if (mirrorOf !== undefined) words.push('--mirror-of', shellWord(mirrorOf))
  return words.join(' ')
}
