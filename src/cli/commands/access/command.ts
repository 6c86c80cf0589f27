import { Argument, type Command, Option } from 'commander'
import type { Role } from '../../../api-types/tokens.ts'
import { collect } from '../../input/collect.ts'
import { repositoriesOption } from '../../input/global-options.ts'
import type { Outcome, Session } from '../../session/session.ts'
import type { GrantFlags } from './grants.ts'
import type { UserFlags } from './local-users.ts'
import type { OffboardingFlags } from './offboarding.ts'
import type { TokenFlags } from './tokens.ts'
import type { TrustFlags } from './trust.ts'

type Run = (work: (session: Session) => Outcome) => Promise<void>

/** Adds the commands that decide who may do what. `run` runs commands that ask a server. */
export function defineAccess(program: Command, run: Run): void {
  defineToken(program, run)
  defineGrants(program, run)
  defineTrust(program, run)
  defineUser(program, run)
}

function defineToken(program: Command, run: Run): void {
  const tokens = () => import('./tokens.ts')
  const token = program
    .command('token')
    .description(
      "manage access tokens: your own after aether login, an administrator the cluster's",
    )
  const personal = ['--personal', 'your own tokens, although you are an administrator'] as const
  const ofUser = () =>
    new Option('--user <name>', 'the personal tokens of this user').conflicts('personal')
  withRole(token.command('create <name>').alias('add'))
    .description('make a token and print it, only now; --repository and --group limit it')
    .option('--expires <time>', 'its lifetime, such as 12h or 90d')
    .option(
      '--keep-password <user>',
      'accept this user name with the password on stdin as the token, for a CI account of the server that you leave; needs --expires',
    )
    .option(...personal)
    .action((name: string, flags: TokenFlags) =>
      run(async (session) => (await tokens()).tokenCreate(name, flags, session)),
    )
  token
    .command('list')
    .description('list the tokens with their roles, expiry, last use and creator')
    .addOption(ofUser())
    .option(...personal)
    .action((flags: TokenFlags) =>
      run(async (session) => (await tokens()).tokenList(flags, session)),
    )
  token
    .command('revoke <name>')
    .alias('remove')
    .description('make a token invalid')
    .addOption(ofUser())
    .option(...personal)
    .action((name: string, flags: TokenFlags) =>
      run(async (session) => (await tokens()).tokenRevoke(name, flags, session)),
    )
  token
    .command('exchange')
    .description('in a CI job: print a token of an hour for the OIDC token in AETHER_TOKEN')
    .action(() => run(async (session) => (await import('./trust.ts')).tokenExchange(session)))
}

function defineGrants(program: Command, run: Run): void {
  const grants = () => import('./grants.ts')
  const access = program.command('access').description('add, list, explain and remove grants')
  for (const command of [program.command('grant'), access.command('add')]) {
    withGrant(command)
      .description(
        'allow an action, everywhere or only in a --repository and a --group or an --artifact',
      )
      .action((who: string, action: string, flags: GrantFlags) =>
        run(async (session) => (await grants()).grant(who, action, flags, session)),
      )
  }
  access
    .command('list [who]')
    .description('list the grants')
    .action((who?: string) => run(async (session) => (await grants()).list(who, session)))
  withGrant(access.command('revoke').alias('remove'))
    .description('remove a grant, named as it was given')
    .action((who: string, action: string, flags: GrantFlags) =>
      run(async (session) => (await grants()).revoke(who, action, flags, session)),
    )
  access
    .command('require-tokens')
    .description('require tokens on loopback too, at once and on all nodes')
    .option('--off', 'open loopback nodes again')
    .action(({ off }: { off?: true }) =>
      run(async (session) => (await grants()).setTokensRequired(!off, session)),
    )
  withGrant(access.command('check'))
    .description('explain whether someone may do something; exits with 1 if not')
    .argument('[what]', 'releases, com.acme, com.acme:app:1.0 or releases/com.acme')
    .action((who: string, action: string, what: string | undefined, flags: GrantFlags) =>
      run(async (session) => (await grants()).check(who, action, { ...flags, what }, session)),
    )
}

function defineTrust(program: Command, run: Run): void {
  const rules = () => import('./trust.ts')
  const trust = program
    .command('trust')
    .description('let CI jobs use their own OIDC tokens as passwords')
  withRole(trust.command('add <name>'))
    .description('give a role to the jobs with certain claims; --repository and --group limit it')
    .requiredOption('--issuer <url>', 'the claim iss of their tokens')
    .option('--claim <name=value>', 'a claim that must match, * for any text; repeatable', collect)
    .option('--audience <text>', 'the claim aud (default: the URL of the server)')
    .option('--keys <file>', 'the JSON Web Key Set of an issuer that the server cannot ask')
    .action((name: string, flags: TrustFlags) =>
      run(async (session) => (await rules()).trustAdd(name, flags, session)),
    )
  trust
    .command('list')
    .description('list the trust rules')
    .action(() => run(async (session) => (await rules()).trustList(session)))
  trust
    .command('remove <name>')
    .description('remove a trust rule and its grants')
    .action((name: string) => run(async (session) => (await rules()).trustRemove(name, session)))
}

function defineUser(program: Command, run: Run): void {
  const users = () => import('./users.ts')
  const local = () => import('./local-users.ts')
  const user = program
    .command('user')
    .description('manage local users, and those who have signed in at the identity provider')
  const revokeTokens = [
    '--revoke-tokens',
    'also revoke the cluster tokens that they created',
  ] as const
  const memberOf = [
    '--member-of <groups>',
    'their groups, with commas; repeatable',
    collect,
  ] as const
  user
    .command('add <name>')
    .description(
      'add a local user, and print the link, good once, at which they set their password',
    )
    .option(...memberOf)
    .action((name: string, flags: UserFlags) =>
      run(async (session) => (await local()).userAdd(name, flags, session)),
    )
  user
    .command('set <name>')
    .description("replace the groups of a local user; --member-of '' leaves none")
    .requiredOption(...memberOf)
    .action((name: string, flags: UserFlags) =>
      run(async (session) => (await local()).userSet(name, flags, session)),
    )
  user
    .command('reset <name>')
    .description('end the password and personal tokens of a local user, and print a new link')
    .option(...revokeTokens)
    .action((name: string, flags: OffboardingFlags) =>
      run(async (session) => (await local()).userReset(name, flags, session)),
    )
  for (const [change, description] of [
    ['disable', 'reject the sign-ins and personal tokens of a user, and delete nothing'],
    ['enable', 'undo user disable'],
    ['unlock', 'let a user sign in again after too many wrong passwords'],
  ] as const) {
    user
      .command(`${change} <name>`)
      .description(description)
      .action((name: string) =>
        run(async (session) => (await users()).userChangeState(change, name, session)),
      )
  }
  user
    .command('password')
    .description('change your own password; without a terminal, stdin has the old and the new one')
    .action(() => run(async (session) => (await local()).userPassword(session)))
  user
    .command('list')
    .description('list the users with their groups')
    .action(() => run(async (session) => (await users()).userList(session)))
  user
    .command('remove <name>')
    .description('end the personal tokens of a user at once, and remove their grants')
    .option(...revokeTokens)
    .action((name: string, flags: OffboardingFlags) =>
      run(async (session) => (await users()).userRemove(name, flags, session)),
    )
  program
    .command('whoami')
    .description('say who the server takes you for, and what you may do')
    .action(() => run(async (session) => (await users()).whoami(session)))
}

/** The first is the default, since it may do the least. */
const ROLES: readonly Role[] = ['read', 'deploy', 'release', 'admin']

function withRole(command: Command): Command {
  const role = new Option('--role <role>', 'what it may do; each role includes the one before')
  return command
    .addOption(role.choices(ROLES).default(ROLES[0]))
    .addOption(repositoriesOption())
    .option('--group <groupId>', 'only this group and those below it; repeatable', collect)
    .option('--blueprint <name>', 'the blueprint that the role release may update')
}

function withGrant(command: Command): Command {
  const who =
    'user:<name>, group:<name>, token:<name>, trust:<name>, blueprint:<name>, authenticated or anonymous'
  const action = new Argument('<action>', 'each includes the one before')
  return command
    .argument('<who>', who)
    .addArgument(action.choices(['read', 'deploy', 'delete', 'admin', 'administer']))
    .addOption(repositoriesOption())
    .option('--group <groupId>', 'only this group and those below it', collect)
    .option('--artifact <group:artifact>', 'only this artifact, in all its versions', collect)
}
