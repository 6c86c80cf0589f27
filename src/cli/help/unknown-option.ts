/** Sorts a command's arguments into operands and options, and corrects the unknown options. */
import type { Command, Option } from 'commander'
import { nearest } from '../../base/nearest.ts'
import { usesServer } from '../input/global-options.ts'
import { commandPath } from '../input/unused-options.ts'
import { OPTION_HINTS } from './hints.ts'

export type Flag = { readonly name: string; readonly value?: string | undefined }

export type Corrected = {
  readonly operands: readonly string[]
  readonly flags: Flag[]
  /** The options that the command does not have. */
  readonly unknown: string[]
  /** The unknown options that have neither a replacement nor a note. */
  readonly unexplained: string[]
  readonly notes: string[]
}

export function isFlag(arg: string): boolean {
  return /^-\D/.test(arg)
}

/** Finds an option of the command or its parents, which parse their options anywhere. */
export function optionOf(command: Command, name: string): Option | undefined {
  return optionsOf(command).find(({ long, short }) => name === long || name === short)
}

function optionsOf({ options, parent }: Command): readonly Option[] {
  return parent === null ? options : [...options, ...optionsOf(parent)]
}

export function correctOptions(command: Command, args: readonly string[]): Corrected {
  const operands: string[] = []
  const result: Corrected = { operands, flags: [], unknown: [], unexplained: [], notes: [] }
  const queue = [...args]
  for (let arg = queue.shift(); arg !== undefined; arg = queue.shift()) {
    if (!isFlag(arg)) {
      operands.push(arg)
      continue
    }
    const { name, value: attached } = splitFlag(command, arg)
    const next = attached ?? valueAfter(name, queue[0])
    const option = optionOf(command, name)
    const fix = option ? asOption(option, name) : findFix(command, name, next)
    // A word after an unknown option is dropped with it, since it may be a secret.
    const takesValue = fix?.takesValue ?? true
    if (takesValue && attached === undefined && next !== undefined) queue.shift()
    if (option === undefined) result.unknown.push(name)
    if (fix === undefined) result.unexplained.push(name)
    if (fix?.note !== undefined && (option === undefined || next !== undefined)) {
      result.notes.push(fix.note)
    }
    if (fix?.meant === undefined) continue
    const [meant = '', value] = fix.meant.split(' ')
    if (isFlag(meant)) result.flags.push({ name: meant, value: value === '{}' ? next : value })
    else if (next !== undefined) operands.push(meant.replace('{}', () => next))
  }
  return result
}

/** Returns `word` if it can be the option's value. A password may begin with a hyphen. */
function valueAfter(name: string, word: string | undefined): string | undefined {
  const isPassword = /^-p$|^--pass/.test(name) && !word?.startsWith('--')
  return isPassword || !isFlag(word ?? '') ? word : undefined
}

/** Splits `--name=value` and `-nvalue`, but not a long option that lacks a hyphen. */
function splitFlag(command: Command, arg: string): Flag {
  const [name = '', value] = arg.split(/=(.*)/s)
  if (name.startsWith('--') || name.length <= 2 || optionOf(command, `-${name}`)) {
    return { name, value }
  }
  return { name: arg.slice(0, 2), value: arg.slice(2) }
}

type Fix = { readonly meant?: string; readonly note?: string; readonly takesValue: boolean }

function asOption({ required, optional }: Option, name: string): Fix {
  if (required || optional) return { meant: `${name} {}`, takesValue: true }
  if (name !== '--password' && name !== '--bearer') return { meant: name, takesValue: false }
  const note = `${name} takes no value. It prompts for the secret, or reads it from stdin.`
  return { meant: name, note, takesValue: true }
}

function findFix(command: Command, name: string, next: string | undefined): Fix | undefined {
  for (const [guesses, hint] of OPTION_HINTS) {
    const [meant = '{}'] = hint.meant?.split(' ') ?? []
    if (isFlag(meant) && optionOf(command, meant) === undefined) continue
    if (meant === '--server' && !usesServer(command)) continue
    if (!commandPath(command).startsWith(hint.on ?? '')) continue
    for (const guess of guesses.split(', ')) {
      const [guessedName, value] = guess.split(' ')
      const isValueRight = value === undefined || value === '{}' || value === next?.toLowerCase()
      if (guessedName === name.toLowerCase() && isValueRight) {
        return { ...hint, takesValue: value !== undefined }
      }
    }
  }
  const names = optionsOf(command).flatMap((option) => option.long?.slice(2) ?? [])
  const word = name.replace(/^-+/, '')
  // A single letter is close to too many names.
  if (word.length === 1) return undefined
  const longer = names.filter((each) => each.startsWith(word))
  const similar = `--${longer.length === 1 ? longer[0] : nearest(word, names)}`
  const option = optionOf(command, similar)
  return option && asOption(option, similar)
}
