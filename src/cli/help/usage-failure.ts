/** Explains a command line that the parser rejected, and names the command that was meant. */
import type { Command } from 'commander'
import { redact } from '../../base/redaction.ts'
import { badUsage, type Failure } from '../../client/failure.ts'
import { plain } from '../../client/plain.ts'
import { commandPath } from '../input/unused-options.ts'
import { subcommandOf } from './aliases.ts'
import { type Correction, guessedLine, withSurplusAsOption } from './guessed-line.ts'
import { examplesOf } from './help.ts'
import { defaultCommandOf, exactCommand, type Guess, guessCommands } from './unknown-command.ts'
import { correctOptions, isFlag, optionOf } from './unknown-option.ts'

type ParseError = { readonly code: string; readonly message: string }

/** The codes of the errors that a wrong command or option can cause. */
const GUESSABLE = /\.(unknown|excess|missing|invalidArgument)/

export function usageFailure(
  error: ParseError,
  program: Command,
  args: readonly string[],
): Failure {
  const reading = readArguments(program, args, error.code === 'commander.unknownOption')
  const { typed, chosen, command, wrongWord } = reading
  if (!GUESSABLE.test(error.code)) return failureOf(error.message, [], typed.command)
  const isOther = (it: Correction) => it.command !== typed.command || it.template.length > 0
  const meant = chosen.filter(
    (it) => !isGroup(it.command) && (wrongWord !== undefined || isOther(it) || isMended(it)),
  )
  const notes = new Set([reading.note ?? [], chosen[0]?.notes ?? []].flat())
  const lines = [
    ...[...notes].flatMap((it) => it.split('\n')),
    ...suggestionLines(meant),
    ...chosen.slice(0, 1).flatMap(optionLines),
  ]
  const wrongCommand = `unknown command '${wrongWord}'`
  const message = wrongWord === undefined ? messageOf(error, typed) : wrongCommand
  // Scripts may show only the message, so there it also names what was meant.
  const given = args.map((arg) => arg.split('=')[0])
  const option = typed.unknown[0] && typed.flags.find(({ name }) => !given.includes(name))?.name
  const guess = wrongWord ? meant.map((it) => commandPath(it.command)).join(', ') : option
  const fullMessage =
    guess && args.includes('--json') ? `${message} (Did you mean ${guess}?)` : message
  return failureOf(fullMessage, lines.length > 0 ? lines : overviewOf(command), command)
}

/** Explains a wrong word in a request for help, which the parser answers with the parent's help. */
export function helpFailure(program: Command, args: readonly string[]): Failure | undefined {
  const rest = args.filter((arg) => !['help', '--help', '-h'].includes(arg))
  if (readArguments(program, rest, false).wrongWord === undefined) return undefined
  return usageFailure({ code: 'commander.unknownCommand', message: '' }, program, rest)
}

/** Finds the command that was `typed`, and those that may be meant. */
function readArguments(program: Command, args: readonly string[], isOptionError: boolean) {
  const { words, rest, hasTail } = splitArguments(program, args)
  const correct = ({ command, operands, template = [] }: Guess): Correction => {
    const corrected = correctOptions(command, [...operands, ...rest])
    // A subcommand may follow an option of its parent.
    const named = exactCommand(command, corrected.operands)
    return withSurplusAsOption({ ...corrected, ...named, template, hasTail })
  }
  const exact = exactCommand(program, words)
  const typed = correct({ ...exact, command: defaultCommandOf(exact.command) ?? exact.command })
  const isRightCommand = isOptionError && !isGroup(exact.command) && fits(exact)
  const { guesses, note } = isRightCommand ? { guesses: [exact] } : guessCommands(program, words)
  const corrections = guesses.map(correct)
  const fitting = corrections.filter(({ unknown }) => unknown.length === 0)
  const chosen = fitting.length > 0 ? fitting : corrections
  const command = chosen.length === 1 && chosen[0] ? chosen[0].command : exact.command
  const operands = isGroup(exact.command) ? exact.operands.slice(0, 1) : []
  const isWrong = command !== typed.command || !fits({ command, operands })
  const wrongWord = isWrong ? operands[0] : undefined
  return { typed, chosen, command, wrongWord, note }
}

function suggestionLines(meant: readonly Correction[]): string[] {
  return meant.flatMap((correction, index) => {
    const [first, next] = withPreview(correction).map(guessedLine)
    const count = index === 0 ? (next ?? first)?.droppedCount : 0
    return [
      `${index === 0 ? 'Did you mean:' : '          or:'} ${first?.line}`,
      ...(next ? [`Then, to delete permanently what it lists: ${next.line}`] : []),
      ...(count ? [`              (without ${count} of your arguments)`] : []),
    ]
  })
}

/** Puts `trash list` before `trash purge`, which cannot be undone and needs a selection. */
function withPreview(purge: Correction): Correction[] {
  const list = purge.command.parent && subcommandOf(purge.command.parent, 'list')
  if (!list || commandPath(purge.command) !== 'trash purge') return [purge]
  const operands = purge.template.length > 0 ? [] : purge.operands
  const flags = purge.flags.filter(({ name }) => name !== '--all')
  const selectsSome = operands.length > 0 || flags.some(({ name }) => name === '--deletion')
  return [
    { ...purge, command: list, template: [], operands, flags },
    { ...purge, template: selectsSome ? [] : ['--all'], flags },
  ]
}

function failureOf(message: string, lines: readonly string[], command: Command): Failure {
  const name = ['aether', ...(command.parent === null ? [] : [commandPath(command)])].join(' ')
  const failure = badUsage(plain(String(redact(message))), `See ${name} --help.`)
  return { ...failure, lines: lines.map((line) => `  ${plain(line)}`) }
}

/** Returns the parser's message without the values that it repeats, which may be passwords. */
function messageOf({ code, message }: ParseError, { unknown }: Correction): string {
  if (code === 'commander.excessArguments') return message.replace(/: .*/s, '.')
  if (unknown[0] !== undefined) return `unknown option '${unknown[0]}'`
  return code === 'commander.unknownOption' ? 'unknown option' : message
}

/** Reports whether the typed command is worth repeating with its corrected options. */
function isMended(correction: Correction): boolean {
  const { command, flags, unknown, unexplained, notes, isRearranged = false } = correction
  // Without an option that nothing replaces, the command could do what the user did not want.
  if (unexplained.length > 0) return false
  const hasOwnFlag = flags.some(({ name }) => command.options.some(({ long }) => long === name))
  if (command.name() === 'set' && !hasOwnFlag) return false
  return unknown.length > 0 || notes.length > 0 || isRearranged
}

/**
 * Splits the arguments before `--` into the `words` before the first option, and the `rest`.
 * Options before the command move to the end.
 */
function splitArguments(program: Command, args: readonly string[]) {
  const hasTail = args.includes('--')
  const queue = args.slice(0, hasTail ? args.indexOf('--') : undefined)
  const own: string[] = []
  const global: string[] = []
  for (let arg = queue.shift(); arg !== undefined; arg = queue.shift()) {
    const option = optionOf(program, arg.replace(/=.*/s, ''))
    const isValueNext = option?.required && arg === option.long
    if (option === undefined) own.push(arg)
    else global.push(isValueNext ? `${arg}=${queue.shift()}` : arg)
  }
  // The user name in `-u admin` is also the name of a command.
  const isCommand = (arg: string, index: number) =>
    subcommandOf(program, arg) !== undefined && !/^--?[up]/.test(own[index - 1] ?? '')
  const start = isFlag(own[0] ?? '') ? Math.max(0, own.findIndex(isCommand)) : 0
  const ordered = [...own.slice(start), ...own.slice(0, start)]
  const count = ordered.some(isFlag) ? ordered.findIndex(isFlag) : ordered.length
  return { words: ordered.slice(0, count), rest: [...ordered.slice(count), ...global], hasTail }
}

/** Reports whether a command only holds subcommands. */
function isGroup(command: Command): boolean {
  return command.commands.length > 0 && command.registeredArguments.length === 0
}

function fits({ command: { registeredArguments }, operands }: Guess): boolean {
  return (
    operands.length <= registeredArguments.length || registeredArguments.some((it) => it.variadic)
  )
}

/** A longer list of options is easier to read in the help. */
const LISTED_OPTIONS_MAX = 8

function optionLines({ command, unexplained }: Correction): string[] {
  if (unexplained.length === 0 || isGroup(command)) return []
  const names = command.options.flatMap(({ long }) => long ?? [])
  const isListed = names.length > 0 && names.length <= LISTED_OPTIONS_MAX
  const others = isListed ? ` It has: ${names.join(', ')}` : ''
  return [`${commandPath(command)} has no option ${unexplained.join(' or ')}.${others}`]
}

/** Lists a group's subcommands, or gives a command's first example. */
function overviewOf(command: Command): string[] {
  if (command.parent === null) return []
  const names = command.commands.map((child) => child.name()).join(', ')
  if (isGroup(command)) return [`The commands of ${command.name()} are: ${names}`]
  const [example] = examplesOf(command)
  return example === undefined ? [] : [`Example: ${example}`]
}
