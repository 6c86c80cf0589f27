import type { Command, Option } from 'commander'
import { code, page, sentence, table } from './markdown.ts'

const INTRODUCTION = `Commands exit with 0 (done), 1 (refused or failed), 2 (bad usage) or 3 (cannot connect), and
\`config plan\` with 4 when it finds drift. An option that has no effect gets a warning. These options are
common to all commands:`

/** Every command with its arguments and options, as `--help` has them. */
export function commandsPage(program: Command): string {
  const sections = visibleCommands(program).flatMap((command) => section(command, 'aether', '##'))
  return page('Commands', [INTRODUCTION, ...parameters(program), ...sections])
}

function section(command: Command, parent: string, heading: string): string[] {
  const name = `${parent} ${command.name()}`
  return [
    `${heading} ${name}`,
    sentence(command.description()),
    `\`\`\`\n${name} ${command.usage()}\n\`\`\``,
    ...parameters(command),
    ...visibleCommands(command).flatMap((child) => section(child, name, '###')),
  ]
}

function visibleCommands(command: Command): Command[] {
  const visible = command.createHelp().visibleCommands(command)
  return visible.filter((child) => child.name() !== 'help')
}

function parameters(command: Command): string[] {
  const help = command.createHelp()
  const isOwn = (option: Option) => option.long !== '--help'
  const args = command.registeredArguments.filter(({ description }) => description !== '')
  const rows = [
    ...args.map((it) => [code(it.name()), sentence(help.argumentDescription(it))]),
    ...help
      .visibleOptions(command)
      .filter(isOwn)
      .map((it) => [code(it.flags), sentence(help.optionDescription(it))]),
  ]
  return rows.length === 0 ? [] : [table(['Argument or option', 'Meaning'], rows)]
}
