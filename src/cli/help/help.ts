import { type Command, Help } from 'commander'
import { withoutServer } from '../input/global-options.ts'
import { defineAliases } from './aliases.ts'
import { EXAMPLES } from './examples.ts'
import { GROUPS } from './groups.ts'
import { TOPICS } from './topics.ts'

const ORDER = Object.values(GROUPS).flatMap(Object.keys)

const FOOTER = `
Get started:
  aether start
  aether setup maven

Each command shows its options and examples with --help.`

/** Groups the commands, and gives them aliases and examples. Call it when all are defined. */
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
      new Help().visibleCommands(command).toSorted((a, b) => placeOf(a) - placeOf(b)),
    groupItems: (_all, visible, groupOf) => Map.groupBy(visible, groupOf),
  })
  // An `afterAll` of the program is called for the help of every command.
  program.addHelpText('afterAll', ({ command }) => {
    if (command === program) return FOOTER
    const examples = examplesOf(command).map((example) => `  ${example}`)
    return examples.length === 0 ? '' : ['\nExamples:', ...examples].join('\n')
  })
}

function placeOf(command: Command): number {
  const place = ORDER.indexOf(command.name())
  return place < 0 ? ORDER.length : place
}

/** Its own, and the first one of each subcommand. */
export function examplesOf(command: Command): readonly string[] {
  const named = Map.groupBy(EXAMPLES, (example) =>
    commandIn(rootOf(command), example.split(' ').slice(1, 3)),
  )
  return [...named].flatMap(([each, examples]) => {
    if (each === command) return examples
    return each.parent === command ? examples.slice(0, 1) : []
  })
}

/** The command that these arguments name, as far as there is one. */
export function commandIn(program: Command, args: readonly string[]): Command {
  return args.reduce(
    (command, arg) => command.commands.find((it) => namesOf(it).includes(arg)) ?? command,
    program,
  )
}

export function namesOf(command: Command): string[] {
  return [command.name(), ...command.aliases()]
}

function rootOf(command: Command): Command {
  return command.parent === null ? command : rootOf(command.parent)
}
