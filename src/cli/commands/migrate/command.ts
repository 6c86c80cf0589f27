import type { Command } from 'commander'
import { collectFiles } from '../../input/wildcards.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { MigrateFlags } from './migrate.ts'

/** Adds `aether migrate`. `run` executes a command and prints its result. */
export function defineMigrate(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  program
    .command('migrate <url>')
    .description(
      'migrate repositories and files from Nexus 3, Artifactory or Reposilite, and permissions from Nexus 3 (administrators only)',
    )
    .option(
      '--user <name>',
      'user name of an administrator on the source server; you are asked for the password (default: the credentials in ~/.netrc)',
    )
    .option('--file <path>', 'the configuration file to write and apply (default: <host>.toml)')
    .option('--dry-run', 'only write the configuration file and show the plan')
    .option(
      '--yes',
      'start without prompting; cleanup rules and new deploy restrictions still require confirmation',
    )
    .option(
      '--accept-leftovers <file>',
      'ignore migration failures for the files in this list (one per line)',
    )
    .option(
      '--replay <logs...>',
      "test Aether by repeating the downloads in Nexus's request.log; migrates nothing, and does not change Aether's usage statistics",
      collectFiles,
    )
    .action((url: string, flags: MigrateFlags) =>
      run(async (session) => (await import('./migrate.ts')).migrate(url, flags, session)),
    )
}
