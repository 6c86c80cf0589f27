import type { Command } from 'commander'
import type { Outcome, Session } from '../../client/session.ts'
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
      'add a repository: one of another server, whose files are fetched when builds request them, or with --type hosted or --members one of this cluster',
    )
    .option('--type <type>', 'proxy, hosted or group (default: by the other options)')
  withSettings(add).action((name: string, flags: RepoFlags) =>
    run(async (session) => (await admin()).repoAdd(name, flags, session)),
  )
  const set = repo
    .command('set [name]')
    .description('change settings of a repository; an empty value restores the default')
    .option('--all', 'all remote repositories, with --offline or --no-offline')
    .option('--dry-run', 'change nothing, and show what a clean-up with these rules would take')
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
    .command('remove <name>')
    .description('stop using a repository of another server, or remove an empty one or a group')
    .action((name: string) => run(async (session) => (await admin()).repoRemove(name, session)))
}

/** The settings as in `aether.toml`, with dashes. */
function withSettings(command: Command): Command {
  return command
    .option('--url <url>', 'the address of the other server’s repository')
    .option('--versions <kind>', 'release, snapshot or any')
    .option('--allow <groups>', 'ask the other server for these groups only: com.acme,org.lib')
    .option('--deny <groups>', 'never ask it for these groups')
    .option('--offline', 'serve what was fetched before, and ask nobody')
    .option('--no-offline', 'ask again')
    .option('--metadata-max-age-minutes <number>', 'how old its lists of versions may be')
    .option('--storage-bytes-max <size>', 'limit for its files, such as 50GB')
    .option('--username <name>', 'for the other server')
    .option('--bearer', 'instead of a user: send the password as a Bearer token')
    .option('--no-bearer', 'send no token')
    .option(
      '--header <name>',
      'instead of a user: send the password as this header, such as Private-Token',
    )
    .option('--password', 'ask for the password, or take it from standard input; it is stored')
    .option('--password-file <path>', 'a file with the password, on every node')
    .option('--password-variable <name>', 'an environment variable with it, on every node')
    .option('--certificate-authority <file>', 'a PEM file on this machine, to trust the server')
    .option(
      '--http-proxy <url>',
      'the HTTP proxy on the way there; with a password, rather HTTPS_PROXY of the nodes',
    )
    .option('--timeout-seconds <number>', 'how long to wait for its answer')
    .option(
      '--not-found-statuses <statuses>',
      '401 or 403, if that is its answer for missing files',
    )
    .option(
      '--checksum-overrides <path=sha256>',
      'accept this file with these bytes, whatever checksum is published; adds to earlier ones',
    )
    .option('--min-age <time>', 'serve only releases that were published this long ago, such as 7d')
    .option(
      '--min-age-exempt <g:a:v>',
      'serve this release at once, or g:*:v; adds to earlier ones',
    )
    .option('--members <names>', 'of a group, in the order in which they are asked')
    .option('--admin-only', 'only administrators may deploy')
    .option('--no-admin-only', 'whoever may deploy may do so here')
    .option('--snapshot-builds-max <number>', 'builds to keep of each SNAPSHOT version')
    .option('--keep-versions <number>', 'clean-up: keep the newest versions of each artifact')
    .option('--keep-age <time>', 'clean-up: keep versions deployed within this time, such as 30d')
    .option('--keep-used <time>', 'clean-up: keep versions downloaded within this time')
    .option('--drop-released-snapshots', 'clean-up: remove a SNAPSHOT once its release exists')
    .option('--no-drop-released-snapshots', 'treat it like any other version')
    .option('--cleanup-include <names>', 'clean up only these: com.acme,org.lib:lib,org.lib:test-*')
    .option('--cleanup-exclude <names>', 'never clean up these groups and artifacts')
    .option('--quota <size>', 'of a hosted repository: refuse uploads beyond it, such as 50GB')
}

function admin(): Promise<typeof import('./repo-admin.ts')> {
  return import('./repo-admin.ts')
}
