/** The other names that people try for a command, because other tools have them. */
import type { Command } from 'commander'
import { pathOf } from '../input/unused-options.ts'

const TOP_LEVEL: Readonly<Record<string, readonly string[]>> = {
  start: ['serve'],
  deploy: ['publish', 'upload'],
  delete: ['rm', 'remove'],
}

const CREATING = ['create', 'add']
const REMOVING = ['rm', 'remove', 'delete']

const SUBCOMMANDS: Readonly<Record<string, readonly string[]>> = {
  add: CREATING,
  create: CREATING,
  new: ['create'],
  open: ['create'],
  list: ['ls'],
  remove: REMOVING,
  delete: REMOVING,
  revoke: REMOVING,
  drop: REMOVING,
}

/** `cluster add` adds a node, whereas `cluster create` would promise a cluster. */
const MISLEADING: ReadonlySet<string> = new Set(['cluster create'])

/** Adds the aliases that no other command has taken. Call it when all commands are defined. */
export function defineAliases(program: Command): void {
  addAliases(program, TOP_LEVEL)
  for (const noun of program.commands) addAliases(noun, SUBCOMMANDS)
  defineList(program)
}

function addAliases(parent: Command, aliases: Readonly<Record<string, readonly string[]>>): void {
  for (const command of parent.commands) {
    const free = (aliases[command.name()] ?? []).filter(
      (alias) => !subcommandOf(parent, alias) && !MISLEADING.has(`${pathOf(parent)} ${alias}`),
    )
    command.aliases(free)
  }
}

/** Defines `aether ls`. An alias cannot stand for a subcommand of another command. */
function defineList(program: Command): void {
  const repo = subcommandOf(program, 'repo')
  program
    .command('ls', { hidden: true })
    .alias('list')
    .description('list the repositories, like aether repo list')
    .action(async () => {
      await repo?.parseAsync(['list'], { from: 'user' })
    })
}

/** Finds a subcommand by its name or one of its aliases. */
export function subcommandOf(parent: Command, name: string): Command | undefined {
  return parent.commands.find((it) => it.name() === name || it.aliases().includes(name))
}
