import { Argument, type Command, Option } from 'commander'
import {
  ALL_EXTERNAL,
  BUILD_TOOLS,
  type BuildTool,
  DEFAULT_ID,
} from '../../../base/build-settings/snippet.ts'
import type { Outcome, Session } from '../../session/session.ts'
import type { SetupFlags } from './setup.ts'

/** Adds `aether setup`. */
export function defineSetup(
  program: Command,
  run: (work: (session: Session) => Outcome) => Promise<void>,
): void {
  program
    .command('setup')
    .description('print the settings of a build tool: libraries, plugins, snapshots and wrapper')
    .addArgument(new Argument('<tool>', 'the build tool').choices(BUILD_TOOLS))
    .option('--write', 'put them and your token into your own files, and keep what these have')
    .addOption(
      new Option(
        '--mirror-of <repositories>',
        'what builds get from this server (default: central, if it has that)',
      ).choices(['central', ALL_EXTERNAL]),
    )
    .option('--replace-mirror', 'replace an older mirror or server without asking')
    .option(
      '--replace-password',
      'replace an encrypted, variable or unknown password without asking',
    )
    .option('--id <id>', 'the name of the repository in builds', DEFAULT_ID)
    .action((tool: BuildTool, flags: SetupFlags) =>
      run(async (session) => (await import('./setup.ts')).setup(tool, flags, session)),
    )
}
