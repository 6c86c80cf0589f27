import { type Command, Option } from 'commander'
import type { Outcome, Session } from '../../session/session.ts'
import type { LoginFlags } from './login.ts'

/** Adds `aether login` and `aether logout`. `run` runs commands that ask a server. */
export function defineLogin(
  program: Command,
  run: (work: (session: Session) => Outcome) => Promise<void>,
): void {
  program
    .command('login')
    .description('sign in with your account; offers to set up Maven and Gradle')
    .option(
      '--user <name>',
      'for a local user or LDAP; without a terminal the password is read from stdin',
    )
    .addOption(
      new Option(
        '--link <url>',
        'for a new local user: set your password with the link that you were given',
      ).conflicts('user'),
    )
    .option('--no-browser', 'for OpenID Connect: sign in on another machine, and paste the answer')
    .option(
      '--write-settings',
      'put a token into settings.xml and gradle.properties without asking',
    )
    .option('--no-write-settings', 'leave these files alone')
    .addOption(
      new Option(
        '--mirror-of <repositories>',
        'what builds get from this server (default: central, if it has that)',
      ).choices(['central', 'external:*']),
    )
    .option('--replace-mirror', 'replace an older mirror in settings.xml without asking')
    .option(
      '--replace-password',
      'replace an encrypted, variable or unknown password without asking',
    )
    .option('--id <id>', 'the name of the repository in builds', 'aether')
    .action((flags: LoginFlags) =>
      run(async (session) => (await import('./login.ts')).login(flags, session)),
    )
  program
    .command('logout')
    .description('end the sign-in on this machine; the tokens that you have made stay valid')
    .action(() => run(async (session) => (await import('./login.ts')).logout(session)))
}
