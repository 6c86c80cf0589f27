/**
 * Suggests alternatives for an unknown command: subcommands with that name first, then synonyms,
 * then likely typos.
 */
import type { Command } from 'commander'
import { ownValue } from '../../base/own-value.ts'
import { badUsage, type Failure } from '../../client/failure.ts'
import { commandPath } from '../input/unused-options.ts'
import { subcommandOf } from './aliases.ts'
import { namesOf } from './help.ts'

const SHOW_COMMANDS = ['show', 'status', 'list']
const CHANGE_COMMANDS = ['set', 'apply', 'upgrade']
const CLEAR_COMMANDS = ['clear', 'purge']

/**
 * Commands to suggest for a word. These words are not aliases, because their meaning differs
 * slightly.
 */
const SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  create: ['init', 'set', 'apply'],
  add: ['set', 'apply'],
  new: ['create'],
  rm: CLEAR_COMMANDS,
  remove: CLEAR_COMMANDS,
  delete: CLEAR_COMMANDS,
  empty: CLEAR_COMMANDS,
  clear: CLEAR_COMMANDS,
  ls: ['status'],
  list: ['status'],
  show: SHOW_COMMANDS,
  info: SHOW_COMMANDS,
  describe: SHOW_COMMANDS,
  get: ['resolve', 'show', 'status', 'list'],
  edit: CHANGE_COMMANDS,
  update: CHANGE_COMMANDS,
  download: ['resolve'],
  pull: ['resolve'],
  push: ['deploy'],
  compare: ['diff'],
  find: ['search'],
  up: ['start'],
  down: ['stop'],
  server: ['start'],
  health: ['doctor'],
  signin: ['login'],
  signout: ['logout'],
  repository: ['repo'],
  repositories: ['repo'],
  proxy: ['repo'],
  app: ['blueprint'],
  apps: ['blueprint'],
  ps: ['status'],
}

/**
 * Minimum word length for typo matching. Shorter words are often one letter from an unrelated word.
 */
const TYPO_LENGTH_MIN = 4

/** Returns the usage error for an unknown subcommand, which is the first argument of `parent`. */
export function unknownCommandFailure(parent: Command, next: string): Failure {
  const [word = ''] = parent.args
  const suggested = suggestCommands(word.toLowerCase(), parent).map(commandPath)
  const suggestion = suggested.length === 0 ? '' : ` (Did you mean ${suggested.join(', ')}?)`
  return badUsage(`unknown command '${word}'${suggestion}`, next)
}

function suggestCommands(word: string, parent: Command): readonly Command[] {
  const inHelp = parent.createHelp().visibleCommands(parent)
  const visible = parent.commands.filter((command) => inHelp.includes(command))
  // The word may be a subcommand without its parent, as in `aether restore`.
  const nested = visible.flatMap((command) => subcommandOf(command, word) ?? [])
  if (nested.length > 0) return nested
  const synonymNames = [word, ...(ownValue(SYNONYMS, word) ?? [])]
  const [synonym] = synonymNames.flatMap((name) => subcommandOf(parent, name) ?? [])
  if (synonym !== undefined) return [synonym]
  const plural = `${word}s`
  if (word.length < TYPO_LENGTH_MIN) return visible.filter((command) => command.name() === plural)
  const mistyped = visible.filter((command) => namesOf(command).some((name) => isTypo(word, name)))
  if (mistyped.length > 0) return mistyped
  return visible.filter((command) => command.name().startsWith(word))
}

/** Reports whether one letter is wrong, missing or extra, or two adjacent letters are swapped. */
function isTypo(word: string, name: string): boolean {
  const firstMismatch = [...word].findIndex((letter, index) => letter !== name[index])
  // A different first letter usually means a different word, as in `lock` and `block`.
  if (firstMismatch === 0) return false
  if (firstMismatch === -1) return name.length <= word.length + 1
  const typed = word.slice(firstMismatch)
  const expected = name.slice(firstMismatch)
  const hasExtraLetter = typed.slice(1) === expected
  const hasSwappedLetters = `${typed[1]}${typed[0]}${typed.slice(2)}` === expected
  const hasMissingLetter = typed === expected.slice(1)
  const hasWrongLetter = typed.slice(1) === expected.slice(1)
  return hasExtraLetter || hasSwappedLetters || hasMissingLetter || hasWrongLetter
}
