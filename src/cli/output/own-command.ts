import { existsSync, realpathSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { shellWord } from '../../base/shell-word.ts'
import { successor } from '../successor.ts'

/**
 * The command that runs this program in any directory: its name if the shell finds it, otherwise
 * its path. Not `npx`, which could run another program of that name.
 */
export function ownCommand(launcher = successor().launcher, path = process.env['PATH']): string {
  const script = realpathSync(launcher)
  // Where a Node came with the program there may be no other, and this command starts that one.
  const withNode = join(dirname(script), 'aether')
  const program = existsSync(withNode) ? realpathSync(withNode) : script
  const found = (path ?? '')
    .split(delimiter)
    // Only npm and its scripts look there.
    .filter((directory) => !/node_modules.\.bin$/.test(directory))
    .map((directory) => join(directory, 'aether'))
    .find(existsSync)
  if (found !== undefined && realpathSync(found) === program) return 'aether'
  return shellWord(program)
}
