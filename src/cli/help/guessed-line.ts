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

/** A command that may be meant, the rest of its hint, and the user's corrected arguments. */
export type Correction = Corrected & {
  readonly command: Command
  readonly template: readonly string[]
  /** Whether arguments follow `--`. They are another program's, and may hold any secret. */
  readonly hasTail: boolean
}

/** Returns the command line. Placeholders stand for what is missing, and the surplus is dropped. */
export function guessedLine(correction: Correction): string {
  const { command, template } = correction
  const hasTail = correction.hasTail && command.registeredArguments.some((it) => it.variadic)
  const path = commandPath(command)
  const { operands, flags } = withInferredRoles(correction)
  const hinted = correctOptions(command, template)
  const isMissing = (name: string | undefined) => flags.every((flag) => flag.name !== name)
  const unused = operands.map(quote)
  const fill = (word: string) => word.replace(/{(.*)}/, (_, name) => unused.shift() ?? `<${name}>`)
  const filled = hinted.operands.map(fill)
  const hintedFlags = hinted.flags
    .filter(({ name }) => isMissing(name))
    .map(({ name, value }) => (value === undefined ? name : `${name} ${fill(value)}`))
  const takesMore =
    template.length === 0 || command.registeredArguments[filled.length - 1]?.variadic
  const all = takesMore ? [...filled, ...unused] : filled
  const positional = command.registeredArguments.flatMap((argument, index) => {
    const isInTail = hasTail && argument.variadic
    const placeholder = argument.required && !isInTail ? [`<${argument.name()}>`] : []
    if (index >= all.length || SECRET_INPUTS.has(`${path} ${argument.name()}`)) return placeholder
    return all.slice(index, argument.variadic ? undefined : index + 1)
  })
  const mandatory = command.options
    .filter(({ mandatory, long = '' }) => mandatory && isMissing(long) && !template.includes(long))
    .map((option) => option.flags)
  const givenFlags = flags.map((flag) => showFlag(command, flag))
  const options = [...hintedFlags, ...mandatory, ...givenFlags]
  const tail = hasTail ? ['-- <arguments>'] : []
  return ['aether', path, ...positional, ...options, ...tail].join(' ')
}

/** Turns `--repository` into the name that `repo` commands take, and a surplus URL into an option. */
function withInferredRoles(correction: Correction): Pick<Corrected, 'operands' | 'flags'> {
  const { command, operands } = correction
  const repository = correction.flags.find(({ name }) => name === '--repository')
  const isIgnored = repositoryArity(command) === 'none'
  const flags = correction.flags.filter((flag) => !isIgnored || flag !== repository)
  const name = repository?.value ?? ''
  if (command.parent?.name() === 'repo' && operands.length === 0 && RESOURCE_NAME.test(name)) {
    return { operands: [name], flags }
  }
  const url = surplusUrlOf(correction)
  if (url === undefined) return { operands, flags }
  return { operands: operands.filter((it) => it !== url.value), flags: [url, ...flags] }
}

/** Returns the option for a URL that was given as an argument too many. */
export function surplusUrlOf({ command, operands }: Correction): Flag | undefined {
  const value = operands.slice(command.registeredArguments.length).find((it) => /^https?:/.test(it))
  const name = command.name() === 'login' ? '--server' : '--url'
  return value !== undefined && optionOf(command, name) ? { name, value } : undefined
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
