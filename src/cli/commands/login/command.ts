import { type Command, Option } from 'commander'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { LoginFlags } from './login.ts'

/** Adds the commands that sign in and out. `run` executes a command and prints its result. */
export function defineLogin(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  program
    .command('login')
    .description('sign in with your account; offers to set up Maven and Gradle')
    .option(
      '--user <name>',
      'local or LDAP user name; without a terminal, reads the password from stdin',
    )
    .addOption(
      new Option(
        '--link <url>',
        "set a new local user's password with the link that you received",
      ).conflicts('user'),
    )
    .option(
      '--no-browser',
      'for OpenID Connect: sign in on another machine, and paste the response',
    )
    .option(
      '--write-settings',
      'write a token to settings.xml and gradle.properties without prompting',
    )
    .option('--no-write-settings', 'do not change settings.xml or gradle.properties')
    .addOption(
      new Option(
        '--mirror-of <repositories>',
        'remote repositories that builds should download through this server (default: your earlier choice, or else external:* if the server has a proxy of Central)',
      ).choices(['central', 'external:*']),
    )
    .option(
      '--replace-mirror',
      "replace an existing mirror in settings.xml without prompting; with --replace-password, also exempt the project's repositories on this server from the mirror",
    )
    .option(
      '--replace-password',
      'store the token without prompting, even in place of an encrypted, variable or unknown password, and for the IDs with which the current POM uses this server',
    )
    .option('--id <id>', 'repository ID in build settings', 'aether')
    .action((flags: LoginFlags) =>
      run(async (session) => (await import('./login.ts')).login(flags, session)),
    )
  program
    .command('logout')
    .description('sign out on this machine; tokens that you created stay valid')
    .action(() => run(async (session) => (await import('./login.ts')).logout(session)))
  program
    .command('console')
    .description('print a single-use link that signs a browser in as an administrator')
    .action(() => run(async (session) => (await import('./console-link.ts')).consoleLink(session)))
}
