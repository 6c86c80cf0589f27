import type { Command, Option } from 'commander'
import { examplesOf } from '../../src/cli/help/help.ts'
import { TOPICS } from '../../src/cli/help/topics.ts'
import { code, page, sentence, table } from './markdown.ts'

const INTRODUCTION = `Commands exit with 0 (done), 1 (refused or failed), 2 (bad usage) or 3 (cannot connect), and
\`config plan\` with 4 when it finds drift. An option that has no effect gets a warning. These options are
common to all commands:`

const FENCE = '```'

/** Returns the page that lists every command with the arguments and options from its `--help`. */
export function commandsPage(program: Command): string {
  const sections = visibleCommands(program).flatMap((command) => section(command, 'aether', '##'))
  return page('Commands', [INTRODUCTION, ...parameters(program), ...sections])
}

function section(command: Command, parent: string, heading: string): string[] {
  const name = `${parent} ${command.name()}`
  const isTopLevel = !command.parent?.parent
  const topic = isTopLevel ? TOPICS[command.name()] : undefined
  if (topic !== undefined) {
    return [`${heading} aether help ${command.name()}`, `${FENCE}\n${topic}${FENCE}`]
  }
  return [
    `${heading} ${name}`,
    sentence(command.description()),
    ...command.aliases().map((alias) => `Also spelt ${code(`${parent} ${alias}`)}.`),
    `${FENCE}\n${name} ${command.usage()}\n${FENCE}`,
    ...parameters(command),
    ...examples(command),
    ...visibleCommands(command).flatMap((child) => section(child, name, '###')),
  ]
}

/**
 * Returns a command's examples. A parent command has none, because each subcommand lists its own.
 */
function examples(command: Command): string[] {
  const lines = command.commands.length > 0 ? [] : examplesOf(command)
  return lines.length === 0 ? [] : [`${FENCE}sh\n${lines.join('\n')}\n${FENCE}`]
}

function visibleCommands(command: Command): Command[] {
  const visible = command.createHelp().visibleCommands(command)
  return visible.filter((child) => child.name() !== 'help')
}

function parameters(command: Command): string[] {
  const help = command.createHelp()
  const isNotHelp = (option: Option) => option.long !== '--help'
  const args = command.registeredArguments.filter(({ description }) => description !== '')
  const options = help.visibleOptions(command).filter(isNotHelp)
  const rows = [
    ...args.map((arg) => [code(arg.name()), sentence(help.argumentDescription(arg))]),
    ...options.map((option) => [code(option.flags), sentence(help.optionDescription(option))]),
  ]
  return rows.length === 0 ? [] : [table(['Argument or option', 'Meaning'], rows)]
}
