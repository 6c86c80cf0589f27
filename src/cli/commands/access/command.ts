import { Argument, type Command, Option } from 'commander'
import type { Role } from '../../../api-types/tokens.ts'
import { collect } from '../../input/collect.ts'
import { repositoriesOption, repositoryOption } from '../../input/global-options.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { GrantFlags } from './grants.ts'
import type { UserFlags } from './local-users.ts'
import type { OffboardingFlags } from './offboarding.ts'
import type { TokenFlags } from './tokens.ts'
import type { TrustFlags } from './trust.ts'

type Run = (work: (session: Session) => CommandOutcome) => Promise<void>

/** Adds the access control commands. `run` executes a command against a server. */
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
      'manage access tokens: your personal tokens, or cluster tokens if you are an administrator',
    )
  const personal = [
    '--personal',
    'manage your personal tokens (without this option, administrators manage the tokens of the cluster)',
  ] as const
  const userOption = () =>
    new Option('--user <name>', "manage this user's personal tokens").conflicts('personal')
  withRole(token.command('create <name>').alias('add'))
    .description('create a token and print it once; limit its scope with --repository and --group')
    .option('--expires <time>', 'token lifetime, such as 12h or 90d')
    .option(
      '--keep-password <user>',
      'let a migrated CI account keep its user name and password (read from stdin); requires --expires',
    )
    .option(...personal)
    .action((name: string, flags: TokenFlags) =>
      run(async (session) => (await tokens()).tokenCreate(name, flags, session)),
    )
  token
    .command('list')
    .description('list the tokens with their roles, expiry, last use and creator')
    .addOption(userOption())
    .option(...personal)
    .action((flags: TokenFlags) =>
      run(async (session) => (await tokens()).tokenList(flags, session)),
    )
  token
    .command('rotate <name>')
    .description("replace a token's secret and restart its lifetime; its role and grants are kept")
    .option(
      '--overlap <time>',
      'keep the old secret valid for this long, such as 2h, so that running jobs finish',
    )
    .option(...personal)
    .action((name: string, flags: TokenFlags) =>
      run(async (session) => (await tokens()).tokenRotate(name, flags, session)),
    )
  token
    .command('revoke <name>')
    .alias('remove')
    .description('revoke a token')
    .addOption(userOption())
    .option(...personal)
    .action((name: string, flags: TokenFlags) =>
      run(async (session) => (await tokens()).tokenRevoke(name, flags, session)),
    )
  token
    .command('show-admin')
    .description('print the admin token that the server has saved for the user who started it')
    .action(() => run(async (session) => (await import('./saved-token.ts')).showAdmin(session)))
  token
    .command('exchange')
    .description(
      "read a CI job's OIDC token from AETHER_TOKEN, and print an Aether token that is valid for one hour",
    )
    .action(() => run(async (session) => (await import('./trust.ts')).tokenExchange(session)))
}

function defineGrants(program: Command, run: Run): void {
  const grants = () => import('./grants.ts')
  const access = program.command('access').description('grant, list, check and revoke permissions')
  for (const command of [program.command('grant'), access.command('add')]) {
    withGrant(command)
      .description(
        'grant a permission; limit its scope with --repository, and --group or --artifact',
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
    .description('revoke a grant; use the same arguments as when granting it')
    .action((who: string, action: string, flags: GrantFlags) =>
      run(async (session) => (await grants()).revoke(who, action, flags, session)),
    )
  access
    .command('require-tokens')
    .description('override require_tokens = false on all nodes, without a restart')
    .option('--off', 'follow the setting again')
    .action(({ off }: { off?: true }) =>
      run(async (session) => (await grants()).setTokensRequired(!off, session)),
    )
  withGrant(access.command('check'))
    .description('check a permission and explain the result; exits with 1 if it is denied')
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
    .description(
      'give a role to CI jobs whose OIDC token matches --claim; limit its scope with --repository and --group',
    )
    .requiredOption('--issuer <url>', 'token issuer (the iss claim)')
    .option(
      '--claim <name=value>',
      'a claim that the OIDC token must have (* is a wildcard); repeatable',
      collect,
    )
    .option('--audience <text>', 'token audience (the aud claim; default: the server URL)')
    .option('--keys <file>', "the issuer's JSON Web Key Set, if the server cannot reach the issuer")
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
    .description('manage local users and users who have signed in through the identity provider')
  const revokeTokens = [
    '--revoke-tokens',
    'also revoke the non-personal tokens that the user created',
  ] as const
  const memberOf = [
    '--member-of <groups>',
    'comma-separated group names; repeatable',
    collect,
  ] as const
  user
    .command('add <name>')
    .description('add a local user, and print a one-time link for setting the password')
    .option(...memberOf)
    .action((name: string, flags: UserFlags) =>
      run(async (session) => (await local()).userAdd(name, flags, session)),
    )
  user
    .command('set <name>')
    .description("replace a local user's groups; --member-of '' removes all")
    .requiredOption(...memberOf)
    .action((name: string, flags: UserFlags) =>
      run(async (session) => (await local()).userSet(name, flags, session)),
    )
  user
    .command('reset <name>')
    .description(
      "revoke a local user's password and personal tokens, and print a new password link",
    )
    .option(...revokeTokens)
    .action((name: string, flags: OffboardingFlags) =>
      run(async (session) => (await local()).userReset(name, flags, session)),
    )
  for (const [change, description] of [
    ['disable', 'disable a user account and its personal tokens, without deleting them'],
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
    .description(
      'change your password; without a terminal, reads the old and new passwords from stdin',
    )
    .action(() => run(async (session) => (await local()).userPassword(session)))
  user
    .command('list')
    .description('list the users with their groups')
    .action(() => run(async (session) => (await users()).userList(session)))
  user
    .command('remove <name>')
    .description("immediately revoke a user's personal tokens and grants")
    .option(...revokeTokens)
    .addOption(
      new Option(
        '--keep-tokens',
        'keep those tokens; if there are any, one of the two options is required',
      ).conflicts('revokeTokens'),
    )
    .action((name: string, flags: OffboardingFlags) =>
      run(async (session) => (await users()).userRemove(name, flags, session)),
    )
  program
    .command('whoami')
    .description('show your identity and permissions')
    .action(() => run(async (session) => (await users()).whoami(session)))
}

/** The roles, in order of increasing permissions. The first role is the default. */
const ROLES: readonly Role[] = ['read', 'deploy', 'release', 'admin']

function withRole(command: Command): Command {
  const role = new Option(
    '--role <role>',
    'role to assign; higher roles include the permissions of lower roles',
  )
  return command
    .addOption(role.choices(ROLES).default(ROLES[0]))
    .addOption(repositoriesOption())
    .option('--group <groupId>', 'only this groupId and the groupIds below it; repeatable', collect)
    .option('--all-groups', 'with --role release: allow all groupIds, instead of --group')
    .option('--blueprint <name>', 'with --role release: the blueprint that may be updated')
}

function withGrant(command: Command): Command {
  const who =
    'user:<name>, group:<name>, token:<name>, trust:<name>, blueprint:<name>, authenticated or anonymous'
  const action = new Argument(
    '<action>',
    'permission level; each level up to admin includes the previous level',
  )
  return command
    .argument('<who>', who)
    .addArgument(action.choices(['read', 'deploy', 'delete', 'admin', 'administer', 'view']))
    .option('--blueprint <name>', 'with view: the application whose status and logs may be read')
    .addOption(repositoryOption().argParser(collect))
    .option('--group <groupId>', 'only this groupId and the groupIds below it', collect)
    .option('--artifact <group:artifact>', 'only this artifact, in all its versions', collect)
}
