import { type Command, Help } from 'commander'
import { IS_CLIENT } from '../../base/program-version.disk.ts'
import { withoutServer } from '../input/global-options.ts'
import { defineAliases, subcommandOf } from './aliases.ts'
import { EXAMPLES } from './examples.ts'
import { GROUPS } from './groups.ts'
import { TOPICS } from './topics.ts'

const ORDER = Object.values(GROUPS).flatMap(Object.keys)

const FOOTER = `
Get started:
  ${IS_CLIENT ? 'aether login --server <url>' : 'aether start'}
  aether setup maven

Each command shows its options and examples with --help.`

/**
 * Groups the commands, and adds their aliases and examples. Call it after all commands are defined.
 */
export function defineHelp(program: Command): void {
  defineAliases(program)
  for (const [name, text] of Object.entries(TOPICS)) {
    const topic = withoutServer(program.command(name)).configureHelp({ formatHelp: () => text })
    topic.action(() => topic.outputHelp())
  }
  for (const [heading, summaries] of Object.entries(GROUPS)) {
    program.commandsGroup(`${heading}:`)
    for (const command of program.commands) {
      const summary = summaries[command.name()]
      if (summary !== undefined) command.helpGroup(`${heading}:`).summary(summary)
    }
  }
  program.helpCommand('help [command]', 'show help for a command')
  program.configureHelp({
    subcommandTerm: (command) => command.name(),
    visibleCommands: (command) =>
      new Help().visibleCommands(command).toSorted((a, b) => positionOf(a) - positionOf(b)),
    groupItems: (_all, visible, groupOf) => Map.groupBy(visible, groupOf),
  })
  // Commander calls the program's `afterAll` handler for the help of every subcommand too.
  program.addHelpText('afterAll', ({ command }) => {
    if (command === program) return FOOTER
    const examples = examplesOf(command).map((example) => `  ${example}`)
    return examples.length === 0 ? '' : ['\nExamples:', ...examples].join('\n')
  })
}

function positionOf(command: Command): number {
  const position = ORDER.indexOf(command.name())
  return position < 0 ? ORDER.length : position
}

/** Returns a command's own examples, and the first example of each subcommand. */
export function examplesOf(command: Command): readonly string[] {
  const root = rootOf(command)
  const byCommand = Map.groupBy(EXAMPLES, (example) => {
    // The two words after `aether` can name a command and its subcommand.
    const [, name = '', subcommand = ''] = example.split(' ')
    const owner = subcommandOf(root, name)
    return owner === undefined ? root : findCommand(owner, [subcommand])
  })
  return [...byCommand].flatMap(([owner, examples]) => {
    if (owner === command) return examples
    return owner.parent === command ? examples.slice(0, 1) : []
  })
}

/** Returns the deepest command that the arguments name, or the program if they name none. */
export function findCommand(program: Command, args: readonly string[]): Command {
  let command = program
  for (const arg of args) command = subcommandOf(command, arg) ?? command
  return command
}

export function namesOf(command: Command): string[] {
  return [command.name(), ...command.aliases()]
}

function rootOf(command: Command): Command {
  return command.parent === null ? command : rootOf(command.parent)
}
