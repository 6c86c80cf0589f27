import type { Command } from 'commander'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { ConfigFlags } from './config.ts'

const PRUNE_HELP = 'also remove configuration that is not in the file; never deletes artifacts'

/** Adds the `aether config` commands. `run` executes a command and prints its result. */
export function defineConfig(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  const config = program
    .command('config')
    .description('manage server configuration as a file (administrators only)')
  config
    .command('export')
    .description('print repositories, blocks, grants, trust rules and webhooks as TOML; no secrets')
    .action(() => run(async (session) => (await loadCommands()).configExport(session)))
  config
    .command('plan <file>')
    .description('preview the changes that apply would make; exits with 4 if there are any')
    .option('--prune', PRUNE_HELP)
    .action((file: string, flags: ConfigFlags) =>
      run(async (session) => (await loadCommands()).configPlan(file, flags, session)),
    )
  config
    .command('apply <file>')
    .description('update the server to match the file; an invalid file changes nothing')
    .option('--prune', PRUNE_HELP)
    .option(
      '--inherit',
      'let new repositories take over the files and permissions of removed ones of the same name',
    )
    .action((file: string, flags: ConfigFlags) =>
      run(async (session) => (await loadCommands()).configApply(file, flags, session)),
    )
}

function loadCommands(): Promise<typeof import('./config.ts')> {
  return import('./config.ts')
}
