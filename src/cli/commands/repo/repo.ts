import type { Command } from 'commander'
import { ALL_SETTINGS, flagOf, type Setting } from '../../../api-types/repository-settings.ts'
import type { Outcome, Session } from '../../session/session.ts'
import type { RepoFlags } from './repo-settings.ts'

/** Adds `aether repo …`. `run` executes the commands that call a server. */
export function defineRepo(
  program: Command,
  run: (work: (session: Session) => Outcome) => Promise<void>,
): void {
  const repo = program
    .command('repo')
    .description('manage repositories for the whole cluster (administrators only)')
  const add = repo
    .command('add <name>')
    .description(
      'add a repository: one of another server, whose files are fetched when builds request them, or with --type hosted or --members one of this cluster, or with --type cache a build cache',
    )
    .option('--type <type>', 'proxy, hosted, group or cache (default: by the other options)')
    .option('--no-public', 'keep it out of the group public')
  withSettings(add).action((name: string, flags: RepoFlags) =>
    run(async (session) => (await admin()).repoAdd(name, flags, session)),
  )
  const set = repo
    .command('set [name]')
    .description('change settings of a repository; an empty value restores the default')
    .option('--all', 'all remote repositories, with --offline or --no-offline')
    .option(
      '--dry-run',
      'change nothing; show what clean-up would take, or whom --refuse would hit',
    )
  withSettings(set).action((name: string | undefined, flags: RepoFlags) =>
    run(async (session) => (await admin()).repoSet(name, flags, session)),
  )
  repo
    .command('cleanup <name>')
    .description('apply its clean-up rules now; the nodes do that once a day')
    .option('--dry-run', 'only show what would go to the trash')
    .action((repository: string, { dryRun }: { dryRun?: true }) =>
      run(async (session) =>
        (await import('../lifecycle/cleanup.ts')).cleanup({ repository, dryRun }, session),
      ),
    )
  repo
    .command('list')
    .description('show all repositories')
    .action(() => run(async (session) => (await admin()).repoList(session)))
  repo
    .command('status')
    .description('show how the upstreams of proxies answer, and how much of them is here')
    .action(() => run(async (session) => (await import('../mirror/status.ts')).status(session)))
  repo
    .command('test <name>')
    .description('send one request to the upstream of a proxy, and name the cause if it fails')
    .action((name: string) => run(async (session) => (await upstream()).repoTest(name, session)))
  repo
    .command('reset <name>')
    .description('reset the circuit breaker and the negative cache of a proxy on all nodes')
    .action((name: string) => run(async (session) => (await upstream()).repoReset(name, session)))
  repo
    .command('remove <name>')
    .description(
      'stop using a repository of another server, or remove an empty one, a group or a build cache',
    )
    .action((name: string) => run(async (session) => (await admin()).repoRemove(name, session)))
  repo
    .command('evict <name>')
    .description('delete the copies that a removed proxy has left, for good')
    .option('--from <url>', 'only those from this upstream; the proxy may then be in use')
    .action((name: string, { from }: { from?: string }) =>
      run(async (session) => (await admin()).repoEvict(name, from, session)),
    )
}

/** The settings as in `aether.toml`, with dashes. */
function withSettings(command: Command): Command {
  for (const { name, type, argument = ARGUMENTS[type] ?? type, help } of ALL_SETTINGS) {
    const flag = flagOf(name)
    if (type === 'switch') command.option(`--${flag}`, help).option(`--no-${flag}`, 'switch it off')
    else command.option(`--${flag} <${argument}>`, help)
  }
  const password = 'ask for the password, or take it from standard input; it is stored'
  return command.option('--password', password)
}

const ARGUMENTS: Partial<Record<Setting['type'], string>> = { integer: 'number', duration: 'time' }

function upstream(): Promise<typeof import('./repo-upstream.ts')> {
  return import('./repo-upstream.ts')
}

function admin(): Promise<typeof import('./repo-admin.ts')> {
  return import('./repo-admin.ts')
}
