/** Writes the command line for a guess, with the user's arguments except secrets. */
import type { Command } from 'commander'
import { RESOURCE_NAME } from '../../base/names.ts'
import { redact } from '../../base/redaction.ts'
import { shellWord } from '../../base/shell-word.ts'
import { plain } from '../../client/plain.ts'
import { repositoryArity } from '../input/global-options.ts'
import { commandPath } from '../input/unused-options.ts'
import { type Corrected, correctOptions, type Flag, optionOf } from './unknown-option.ts'

/** Options and arguments whose values are secret, although they do not look like a token. */
const SECRET_INPUTS: ReadonlySet<string> = new Set([
  'login --link',
  'cluster join invitation',
  'webhook add url',
])

/** Options to which users append a secret after a colon, as they do for curl. */
const BEFORE_COLON: ReadonlySet<string> = new Set(['--user', '--username', '--header'])

/** Commands that fail without their optional argument, unless `--all` or `--deletion` replaces it. */
const NEEDS_TARGET: ReadonlySet<string> = new Set(['repo set', 'trash restore', 'block'])

/** A grant's subject that lacks its kind, such as `user:`. */
const BARE_SUBJECT = /^(?!anonymous$|authenticated$)[\w.@-]+$/

/** A command that may be meant, the rest of its hint, and the user's corrected arguments. */
export type Correction = Corrected & {
  readonly command: Command
  readonly template: readonly string[]
  /** Whether arguments follow `--`. They are another program's, and may hold any secret. */
  readonly hasTail: boolean
  readonly isRearranged?: boolean
}

/** Returns the command line, with placeholders for what is missing, and counts what it drops. */
export function guessedLine(correction: Correction): { line: string; droppedCount: number } {
  const { command, template, flags: allFlags } = correction
  const path = commandPath(command)
  const flags = allFlags.filter(
    ({ name }) => name !== '--repository' || repositoryArity(command) !== 'none',
  )
  const isMissing = (name: string | undefined) => flags.every((flag) => flag.name !== name)
  const repository = repositoryOperandOf(correction)
  const unused = [...repository, ...correction.operands.filter((it) => it !== repository[0])]
  const take = (count: number) => unused.splice(0, count).map(quote).join(',')
  const fill = (word: string) =>
    word === '<repository>'
      ? take(repository.length) || word
      : word.replace(/{(.*?)(\.{3})?}/, (_, name, all) => take(all ? Infinity : 1) || `<${name}>`)
  const hinted = correctOptions(command, template)
  const filled = hinted.operands.map(fill)
  const hintedFlags = hinted.flags
    .filter(({ name }) => isMissing(name))
    .map(({ name, value }) => (value === undefined ? name : `${name} ${fill(value)}`))
  const needsTarget = NEEDS_TARGET.has(path) && isMissing('--all') && isMissing('--deletion')
  const hasTail = correction.hasTail && command.registeredArguments.some((it) => it.variadic)
  const positional = command.registeredArguments.flatMap((argument, index) => {
    const count = argument.variadic ? Infinity : 1
    const takesMore = template.length === 0 || (argument.variadic && index < filled.length)
    const more = takesMore ? unused.splice(0, count).map(quote) : []
    const words = [...filled.slice(index, index + count), ...more]
    if (words.length > 0 && !SECRET_INPUTS.has(`${path} ${argument.name()}`)) {
      return argument.name() === 'who'
        ? words.map((it) => it.replace(BARE_SUBJECT, 'user:$&'))
        : words
    }
    const isInTail = hasTail && argument.variadic
    return (argument.required || needsTarget) && !isInTail ? `<${argument.name()}>` : []
  })
  const mandatory = command.options
    .filter(({ mandatory, long = '' }) => mandatory && isMissing(long) && !template.includes(long))
    .map((option) => option.flags)
  const options = [...hintedFlags, ...mandatory, ...flags.map((flag) => showFlag(command, flag))]
  const tail = hasTail ? ['-- <arguments>'] : []
  const line = ['aether', path, ...positional, ...options, ...tail].join(' ')
  return { line, droppedCount: unused.length }
}

/** Returns the value of `--repository` for the `repo` commands, which take it as an argument. */
function repositoryOperandOf({ command, flags }: Correction): string[] {
  const name = flags.find((flag) => flag.name === '--repository')?.value ?? ''
  const takesName = command.parent?.name() === 'repo' && command.registeredArguments.length > 0
  return takesName && RESOURCE_NAME.test(name) ? [name] : []
}

/** Moves surplus arguments into an option: a URL, or further members of a group. */
export function withSurplusAsOption(correction: Correction): Correction {
  const { command, operands, flags, template } = correction
  const surplus = operands.slice(command.registeredArguments.length)
  const moved = (words: readonly string[], newFlags: Flag[]) => {
    const rest = operands.filter((it) => !words.includes(it))
    return { ...correction, operands: rest, flags: newFlags, isRearranged: true }
  }
  const url = surplus.find((it) => /^https?:/.test(it))
  const name = command.name() === 'login' ? '--server' : '--url'
  if (url && optionOf(command, name)) return moved([url], [{ name, value: url }, ...flags])
  const list = flags.findLast((flag) => /-members?$/.test(flag.name))
  if (list === undefined || surplus.length === 0 || template.length > 0) return correction
  const longer = { ...list, value: [list.value, ...surplus].join(',') }
  return moved(surplus, flags.with(flags.indexOf(list), longer))
}

function showFlag(command: Command, { name, value }: Flag): string {
  const option = optionOf(command, name)
  const isSecret = name === '--token' || SECRET_INPUTS.has(`${commandPath(command)} ${name}`)
  if (value === undefined || isSecret) {
    return option?.required ? `${name} ${option.flags.split(' ').at(-1)}` : name
  }
  const hasSecret = BEFORE_COLON.has(name) && !value.startsWith('user:')
  return `${name} ${quote(hasSecret ? value.replace(/:.*/s, '') : value)}`
}

/** Quotes a word of the user's. Hides tokens, a URL's credentials, and the value of `PASSWORD=`. */
function quote(word: string): string {
  const [, name = '', value] = /^([\w.-]+)=(.*)/s.exec(word) ?? []
  const shown = value === undefined ? redact(word) : `${name}=${redact(value, false, name)}`
  return shellWord(plain(String(shown)))
}
