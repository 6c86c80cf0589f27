import { existsSync, realpathSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { shellWord } from '../../base/shell-word.ts'
import { successor } from '../successor.ts'

/**
 * Returns the shell command that runs this program from any directory: `aether` if the PATH leads
 * to it, otherwise its full path. `npx` is avoided because it could run another package of that
 * name.
 */
export function ownCommand(launcher = successor().launcher, path = process.env['PATH']): string {
  const script = realpathSync(launcher)
  // Prefer the wrapper that starts the bundled Node, because the machine may have no other Node.
  const wrapper = join(dirname(script), 'aether')
  const program = existsSync(wrapper) ? realpathSync(wrapper) : script
  const commandOnPath = (path ?? '')
    .split(delimiter)
    // `node_modules/.bin` is on the PATH only for npm and its scripts.
    .filter((directory) => !/node_modules.\.bin$/.test(directory))
    .map((directory) => join(directory, 'aether'))
    .find(existsSync)
  if (commandOnPath !== undefined && realpathSync(commandOnPath) === program) return 'aether'
  return shellWord(program)
}
