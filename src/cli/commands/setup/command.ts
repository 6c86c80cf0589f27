import { Argument, type Command, Option } from 'commander'
import { PARALLEL_REQUIREMENT } from '../../../base/build-settings/maven-parallel.ts'
import {
  ALL_EXTERNAL,
  BUILD_TOOLS,
  type BuildTool,
  DEFAULT_ID,
} from '../../../base/build-settings/snippet.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { SetupFlags } from './setup.ts'

/** Adds `aether setup`. */
export function defineSetup(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  program
    .command('setup')
    .description('print build tool settings for libraries, plugins, snapshots and the wrapper')
    .addArgument(new Argument('<tool>', 'the build tool').choices(BUILD_TOOLS))
    .option(
      '--write',
      "add this server and a token for builds to the build tool's user settings files, and test them",
    )
    .addOption(
      new Option('--undo', 'remove what --write added, and restore what it replaced').conflicts([
        'write',
        'parallel',
        'mirrorOf',
        'replaceMirror',
        'replacePassword',
      ]),
    )
    .option('--parallel', `download dependencies in parallel (requires ${PARALLEL_REQUIREMENT})`)
    .addOption(
      new Option(
        '--mirror-of <repositories>',
        'remote repositories that builds should download through this server (default: your earlier choice, or else external:* if the server has a proxy of Central)',
      ).choices(['central', ALL_EXTERNAL]),
    )
    .option(
      '--replace-mirror',
      "replace an existing mirror or server without prompting; with --replace-password, also exempt the project's repositories on this server from the mirror",
    )
    .option(
      '--replace-password',
      'store the token without prompting, even in place of an encrypted, variable or unknown password, and for the IDs with which the current POM uses this server',
    )
    .option('--id <id>', 'repository ID in build settings', DEFAULT_ID)
    .action((tool: BuildTool, flags: SetupFlags) =>
      run(async (session) => (await import('./setup.ts')).setup(tool, flags, session)),
    )
}
