/** Command aliases that users know from other tools. */
import type { Command } from 'commander'
import { commandPath } from '../input/unused-options.ts'

const TOP_LEVEL: Readonly<Record<string, readonly string[]>> = {
  start: ['serve'],
  deploy: ['publish', 'upload'],
  delete: ['rm', 'remove'],
}

const CREATE_ALIASES = ['create', 'add']
const REMOVE_ALIASES = ['rm', 'remove', 'delete']

const SUBCOMMANDS: Readonly<Record<string, readonly string[]>> = {
  add: CREATE_ALIASES,
  create: CREATE_ALIASES,
  new: ['create'],
  open: ['create'],
  list: ['ls'],
  remove: REMOVE_ALIASES,
  delete: REMOVE_ALIASES,
  revoke: REMOVE_ALIASES,
  drop: REMOVE_ALIASES,
}

/** Aliases to skip. `cluster add` adds a node, but `cluster create` suggests creating a cluster. */
const MISLEADING: ReadonlySet<string> = new Set(['cluster create'])

/**
 * Adds the aliases that do not clash with other commands. Call it after all commands are defined.
 */
export function defineAliases(program: Command): void {
  addAliases(program, TOP_LEVEL)
  for (const command of program.commands) addAliases(command, SUBCOMMANDS)
  defineList(program)
}

function addAliases(parent: Command, aliases: Readonly<Record<string, readonly string[]>>): void {
  for (const command of parent.commands) {
    const available = (aliases[command.name()] ?? []).filter(
      (alias) => !subcommandOf(parent, alias) && !MISLEADING.has(`${commandPath(parent)} ${alias}`),
    )
    command.aliases(available)
  }
}

/** Defines `aether ls` as a command, because a top-level alias cannot point to a subcommand. */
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
  return parent.commands.find((child) => child.name() === name || child.aliases().includes(name))
}
