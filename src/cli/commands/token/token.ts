import { type Command, Option } from 'commander'
import type { Role } from '../../../api-types/tokens.ts'
import type { Outcome, Session } from '../../client/session.ts'

/** Adds `aether token …`. `run` runs commands that ask a server. */
export function defineToken(
  program: Command,
  run: (work: (session: Session) => Outcome) => Promise<void>,
): void {
  const token = program.command('token').description('manage access tokens; for administrators')
  token
    .command('create <name>')
    .description('make a token and print it, only now')
    .addOption(
      new Option('--role <role>', 'what the token may do; each role includes the one before')
        .choices(ROLES)
        .default(ROLES[0]),
    )
    .option('--blueprint <name>', 'the blueprint that a token with the role release may update')
    .action((name: string, flags: { role: Role; blueprint?: string }) =>
      run(async (session) => (await admin()).tokenCreate(name, flags, session)),
    )
  token
    .command('list')
    .description('list the tokens with their roles')
    .action(() => run(async (session) => (await admin()).tokenList(session)))
  token
    .command('revoke <name>')
    .description('make a token invalid')
    .action((name: string) => run(async (session) => (await admin()).tokenRevoke(name, session)))
}

/** The first is the default, since it may do the least. */
const ROLES: readonly Role[] = ['read', 'deploy', 'release', 'admin']

function admin(): Promise<typeof import('./token-admin.ts')> {
  return import('./token-admin.ts')
}
