/** Explains a command line that the parser rejected, and names the command that was meant. */
import type { Command } from 'commander'
import { redact } from '../../base/redaction.ts'
import { badUsage, type Failure } from '../../client/failure.ts'
import { plain } from '../../client/plain.ts'
import { commandPath } from '../input/unused-options.ts'
import { subcommandOf } from './aliases.ts'
import { type Correction, guessedLine, surplusUrlOf } from './guessed-line.ts'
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
  const { words, rest, hasTail } = splitArguments(program, args)
  const correct = ({ command, operands, template = [] }: Guess): Correction => {
    const corrected = correctOptions(command, [...operands, ...rest])
    // A subcommand may follow an option of its parent.
    return { ...corrected, ...exactCommand(command, corrected.operands), template, hasTail }
  }
  const exact = exactCommand(program, words)
  const typed = correct({ ...exact, command: defaultCommandOf(exact.command) ?? exact.command })
  if (!GUESSABLE.test(error.code)) return failureOf(error.message, [], typed.command)
  const isOptionError = error.code === 'commander.unknownOption'
  const isRightCommand = isOptionError && !isGroup(exact.command) && fits(exact)
  const { guesses, note } = isRightCommand ? { guesses: [exact] } : guessCommands(program, words)
  const corrections = guesses.map(correct)
  const fitting = corrections.filter(({ unknown }) => unknown.length === 0)
  const chosen = fitting.length > 0 ? fitting : corrections
  const command = chosen.length === 1 && chosen[0] ? chosen[0].command : exact.command
  const [word] = exact.operands
  const isWrongWord =
    word !== undefined &&
    isGroup(exact.command) &&
    (command !== typed.command || !fits({ command, operands: [word] }))
  const isOther = (it: Correction) => it.command !== typed.command || it.template.length > 0
  const suggestions = chosen
    .filter((it) => !isGroup(it.command) && (isWrongWord || isOther(it) || isMended(it)))
    .map((it, index) => `${index === 0 ? 'Did you mean:' : '          or:'} ${guessedLine(it)}`)
  const lines = [
    ...(note === undefined ? [] : [note]),
    ...new Set(chosen[0]?.notes),
    ...suggestions,
    ...chosen.slice(0, 1).flatMap(optionLines),
  ]
  const message = isWrongWord ? `unknown command '${word}'` : messageOf(error, typed)
  return failureOf(message, lines.length > 0 ? lines : overviewOf(command), command)
}

function failureOf(message: string, lines: readonly string[], command: Command): Failure {
  const name = ['aether', ...(command.parent === null ? [] : [commandPath(command)])].join(' ')
  const failure = badUsage(plain(String(redact(message))), `See ${name} --help.`)
  return { ...failure, lines: lines.map((line) => `  ${plain(line)}`) }
}

/** Replaces the parser's messages that repeat values, which may be passwords. */
function messageOf({ code, message }: ParseError, { command, unknown }: Correction): string {
  if (code === 'commander.excessArguments') return `too many arguments for ${commandPath(command)}`
  if (unknown[0] !== undefined) return `unknown option '${unknown[0]}'`
  return code === 'commander.unknownOption' ? 'unknown option' : message
}

/** Reports whether the typed command is worth repeating with its corrected options. */
function isMended(correction: Correction): boolean {
  const { command, flags, unknown, unexplained, notes } = correction
  // Without an option that nothing replaces, the command could do what the user did not want.
  if (unexplained.length > 0) return false
  const hasOwnFlag = flags.some(({ name }) => command.options.some(({ long }) => long === name))
  if (command.name() === 'set' && !hasOwnFlag) return false
  return unknown.length > 0 || notes.length > 0 || surplusUrlOf(correction) !== undefined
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

function optionLines({ command, unexplained }: Correction): string[] {
  if (unexplained.length === 0 || isGroup(command)) return []
  const names = command.options.flatMap(({ long }) => long ?? []).join(', ')
  const others = names === '' ? '' : ` It has: ${names}`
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
