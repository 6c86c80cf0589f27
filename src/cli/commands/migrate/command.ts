import type { Command } from 'commander'
import { collectFiles } from '../../input/wildcards.ts'
import type { Outcome, Session } from '../../session/session.ts'
import type { MigrateFlags } from './migrate.ts'

/** Adds `aether migrate`. `run` runs commands that ask a server. */
export function defineMigrate(
  program: Command,
  run: (work: (session: Session) => Outcome) => Promise<void>,
): void {
  program
    .command('migrate <url>')
    .description(
      'take over the repositories, rights and files of a Nexus 3, or the repositories and files of Artifactory or Reposilite (administrators only)',
    )
    .option('--user <name>', 'an administrator there; asks for the password (default: ~/.netrc)')
    .option('--file <path>', 'the configuration file to write and apply (default: <host>.toml)')
    .option('--dry-run', 'only write the file and show the plan')
    .option(
      '--yes',
      'begin without asking; clean-up rules and new limits on deploys still wait for a confirmation',
    )
    .option('--accept-leftovers <file>', 'succeed without the files that this file names')
    .option(
      '--replay <logs...>',
      "only ask this server for the reads in Nexus's request.log, without counting them as use",
      collectFiles,
    )
    .action((url: string, flags: MigrateFlags) =>
      run(async (session) => (await import('./migrate.ts')).migrate(url, flags, session)),
    )
}
