import { type Command, Option } from 'commander'
import { ALL_SETTINGS, flagOf, type Setting } from '../../../api-types/repository-settings.ts'
import { collect } from '../../input/collect.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { MemberFlags } from './members.ts'
import type { RepoFlags } from './repo-settings.ts'

/** Adds the `aether repo` commands. `run` executes a command and prints its result. */
export function defineRepo(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  const repo = program
    .command('repo')
    .description('manage repositories for the whole cluster (administrators only)')
  const add = repo
    .command('add <name>')
    .description(
      'add a repository: a proxy that fetches files on demand, a hosted repository (--type hosted), a group (--members) or a build cache (--type cache)',
    )
    .option(
      '--type <type>',
      'proxy, hosted, group or cache (default: inferred from the other options)',
    )
    .option('--no-public', 'do not add the repository to the public group')
    .option(
      '--inherit',
      'take over the files and permissions that a removed repository of this name has left',
    )
  withSettings(add).action((name: string, flags: RepoFlags) =>
    run(async (session) => (await loadAdmin()).repoAdd(name, flags, session)),
  )
  const set = repo
    .command('set [name]')
    .description('change repository settings; an empty value restores the default')
    .option('--all', 'apply --offline or --no-offline to all proxy repositories')
    .option(
      '--dry-run',
      'change nothing, and preview the effect of cleanup rules (what is removed) or --refuse (who is affected)',
    )
    .addOption(memberOption('--add-member <name>', 'add a member to a group, last in lookup order'))
    .addOption(memberOption('--remove-member <name>', 'remove a member from a group'))
  withSettings(set).action((name: string | undefined, flags: RepoFlags & MemberFlags) =>
    run(async (session) => (await loadAdmin()).repoSet(name, flags, session)),
  )
  repo
    .command('cleanup <name>')
    .description(
      "apply a repository's cleanup (retention) rules, which also run daily, and its limit of SNAPSHOT builds",
    )
    .option('--dry-run', 'only show what would be removed, and why the rest stays')
    .action((repository: string, { dryRun }: { dryRun?: true }) =>
      run(async (session) =>
        (await import('../lifecycle/cleanup.ts')).cleanup({ repository, dryRun }, session),
      ),
    )
  repo
    .command('list')
    .description('list repositories')
    .action(() => run(async (session) => (await import('./repo-list.ts')).repoList(session)))
  repo
    .command('status [name]')
    .description(
      "show upstream health and cache size; with a name, also that repository's settings",
    )
    .action((name: string | undefined) =>
      run(async (session) => (await import('./repo-status.ts')).repoStatus(name, session)),
    )
  repo
    .command('test <name>')
    .description("send a test request to a proxy's upstream, and show the cause of any failure")
    .action((name: string) =>
      run(async (session) => (await loadUpstream()).repoTest(name, session)),
    )
  repo
    .command('reset <name>')
    .description("clear a proxy's recorded upstream failures and cached 404s on all nodes")
    .action((name: string) =>
      run(async (session) => (await loadUpstream()).repoReset(name, session)),
    )
  repo
    .command('remove <name>')
    .description('remove a proxy, a group, a build cache or an empty hosted repository')
    .action((name: string) => run(async (session) => (await loadAdmin()).repoRemove(name, session)))
  repo
    .command('evict <name>')
    .description('permanently delete the cached files of a removed proxy')
    .option(
      '--from <url>',
      'delete only files cached from this upstream; with this option, the proxy can still be in use',
    )
    .action((name: string, { from }: { from?: string }) =>
      run(async (session) => (await loadAdmin()).repoEvict(name, from, session)),
    )
}

function memberOption(flags: string, description: string): Option {
  return new Option(flags, `${description}; repeatable`)
    .argParser(collect)
    .conflicts(['members', 'dryRun'])
}

/** Adds an option for each repository setting, named like its `aether.toml` key but with dashes. */
function withSettings(command: Command): Command {
  for (const { name, type, argument = ARGUMENT_NAMES[type] ?? type, help } of ALL_SETTINGS) {
    const flag = flagOf(name)
    if (type === 'switch') {
      command.option(`--${flag}`, help).option(`--no-${flag}`, `disable --${flag}`)
    } else {
      command.option(`--${flag} <${argument}>`, help)
    }
  }
  const passwordHelp = 'prompt for the password or read it from stdin, and store it'
  return command.option('--password', passwordHelp)
}

const ARGUMENT_NAMES: Partial<Record<Setting['type'], string>> = {
  integer: 'number',
  duration: 'time',
}

function loadUpstream(): Promise<typeof import('./repo-upstream.ts')> {
  return import('./repo-upstream.ts')
}

function loadAdmin(): Promise<typeof import('./repo-admin.ts')> {
  return import('./repo-admin.ts')
}
