/**
 * Guesses the command that was meant: from the hints first, then subcommands with that name, then
 * synonyms, then likely typos.
 */
import type { Command } from 'commander'
import { ownValue } from '../../base/own-value.ts'
import { subcommandOf } from './aliases.ts'
import { namesOf } from './help.ts'
import { COMMAND_HINTS } from './hints.ts'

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
  health: ['doctor', 'status'],
  signin: ['login'],
  signout: ['logout'],
  repository: ['repo'],
  repositories: ['repo'],
  proxy: ['repo'],
  app: ['blueprint'],
  apps: ['blueprint'],
  ps: ['status'],
  ping: ['status', 'test'],
  staging: ['stage'],
}

/**
 * Minimum word length for typo matching. Shorter words are often one letter from an unrelated word.
 */
const TYPO_LENGTH_MIN = 4

/** The verb under which `COMMAND_HINTS` lists each synonym. */
const VERBS: Readonly<Record<string, string>> = {
  create: 'add',
  new: 'add',
  ls: 'list',
  rm: 'remove',
  delete: 'remove',
  edit: 'set',
  update: 'set',
  get: 'show',
}

/** A command that may be meant, the rest of its hint, and the user's words after its name. */
export type Guess = {
  readonly command: Command
  readonly template?: readonly string[]
  readonly operands: readonly string[]
}

type Guesses = { readonly guesses: readonly Guess[]; readonly note?: string | undefined }

/** Guesses what `words`, the arguments before the first option, were meant to run. */
export function guessCommands(program: Command, words: readonly string[]): Guesses {
  const [first = '', second = '', ...rest] = words
  // The verb may come first, as in `create user`, or be joined to its noun, as in `list-users`.
  const [before = '', after = ''] = first.split('-')
  const readings = [
    [second, first, ...rest],
    [after, before, ...words.slice(1)],
    [before, after, ...words.slice(1)],
    // A plural such as `users` asks for a list.
    words.length === 1 && !subcommandOf(program, first) ? [first, 'list'] : [],
  ]
  const hinted = findHint(program, words)
  if (hinted !== undefined && (hinted.length > 1 || first.includes('-'))) return hinted
  for (const reading of readings.filter(([noun, verb]) => noun && verb)) {
    const hint = findHint(program, reading)
    if (hint !== undefined && hint.length > 1) return hint
    const noun = subcommandOf(program, normalWord(reading[0] ?? ''))
    const guesses = noun === undefined ? [] : guessBelow(noun, reading.slice(1))
    if (guesses.some(({ command }) => command.parent === noun)) return { guesses }
  }
  const guesses = guessBelow(program, words)
  // The hint for a command group, such as `backup`, is for one word that is not a subcommand.
  const group = program.commands.find((it) => normalWord(it.name()) === normalWord(first))
  const isSubcommand = words.length > 2 || guesses.some(({ command }) => command.parent === group)
  return hinted === undefined || (group?.commands.length && isSubcommand) ? { guesses } : hinted
}

/** The words in the longest guess, `repo group remove member`. Thousands of files may follow. */
const HINT_WORDS_MAX = 4

/** Finds the hint for the most leading words. `length` is the number of those words. */
function findHint(program: Command, words: readonly string[]) {
  for (let length = Math.min(words.length, HINT_WORDS_MAX); length > 0; length--) {
    const parts = words.slice(0, length).flatMap((word) => word.split('-'))
    const phrase = parts.map(normalWord).join(' ')
    // `repo list` is a command, although `list` with a path has a hint.
    const isCommand = phrase === 'repo list' && length === words.length
    const hint =
      HINTS.get(phrase) ?? (isCommand ? undefined : HINTS.get(phrase.replace(/^repo /, '')))
    if (hint === undefined) continue
    // The hint for a bare noun, such as `role`, is also the hint for `role list`.
    const rest = words.slice(length)
    const operands = ['list', 'show'].includes(normalWord(rest[0] ?? '')) ? rest.slice(1) : rest
    const guesses = (hint.meant ?? []).map((text): Guess => {
      const { command, operands: template } = exactCommand(program, text.split(' '))
      return { command, template, operands }
    })
    return { guesses, note: hint.note, length }
  }
  return undefined
}

const HINTS = new Map(
  Object.entries(COMMAND_HINTS).flatMap(([phrases, hint]) =>
    phrases.split(', ').map((phrase) => [phrase, hint] as const),
  ),
)

/** Returns a word as `COMMAND_HINTS` writes it. */
function normalWord(word: string): string {
  const singular = word
    .toLowerCase()
    .replace(/ies$/, 'y')
    .replace(/(?<=..[^su])s$/, '')
  return singular === 'repository' ? 'repo' : (ownValue(VERBS, singular) ?? singular)
}

/** Follows `words` as far as they name commands. */
export function exactCommand(parent: Command, words: readonly string[]): Guess {
  const child = subcommandOf(parent, words[0] ?? '')
  return child ? exactCommand(child, words.slice(1)) : { command: parent, operands: words }
}

/** Follows `words`, and replaces each that names no command. It may end at a command group. */
function guessBelow(parent: Command, words: readonly string[]): readonly Guess[] {
  const { command, operands } = exactCommand(parent, words)
  const [word, ...rest] = operands
  const similar = word === undefined ? [] : suggestCommands(word.toLowerCase(), command)
  if (similar.length > 0) return similar.flatMap((child) => guessBelow(child, rest))
  // The name may come before the verb, as in `repo central status`.
  const late = command.parent === null ? undefined : subcommandOf(command, rest[0] ?? '')
  if (word !== undefined && late) return [{ command: late, operands: [word, ...rest.slice(1)] }]
  return [{ command: defaultCommandOf(command) ?? command, operands }]
}

/** Returns the subcommand that runs if none is named. Commander has no getter for it. */
export function defaultCommandOf(command: Command): Command | undefined {
  return subcommandOf(command, Reflect.get(command, '_defaultCommandName') ?? '')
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
