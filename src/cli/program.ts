import { Command, CommanderError, Option } from 'commander'
import { DEFAULT_SERVER } from '../base/default-server.ts'
import { err, ok, type Result } from '../base/result.ts'
import { exitCodeOf, type Failure } from '../client/failure.ts'
import { defineAccess } from './commands/access/command.ts'
import { defineAdmin } from './commands/admin/command.ts'
import { defineAdvisories } from './commands/advisories/command.ts'
import { defineAudit } from './commands/audit/command.ts'
import { defineBackup } from './commands/backup/command.ts'
import { definePlatform } from './commands/blueprint/blueprint.ts'
import { defineCache } from './commands/cache/cache.ts'
import { defineClaim } from './commands/claim/command.ts'
import { defineCluster } from './commands/cluster/command.ts'
import type { ClusterStartFlags } from './commands/cluster/start.ts'
import { defineConfig } from './commands/config/command.ts'
import { defineContents } from './commands/contents/command.ts'
import type { DeployFlags } from './commands/deploy/deploy.ts'
import { defineDiff } from './commands/diff/command.ts'
import { defineDoctor } from './commands/doctor/command.ts'
import { defineFiles } from './commands/files/files.ts'
import { defineLifecycle } from './commands/lifecycle/command.ts'
import { defineLogin } from './commands/login/command.ts'
import { defineMessaging } from './commands/messaging/messaging.ts'
import { defineMigrate } from './commands/migrate/command.ts'
import { defineMirror } from './commands/mirror/command.ts'
import type { NodeEnvironment, StartFlags } from './commands/node/start.ts'
import { defineRepo } from './commands/repo/repo.ts'
import { defineRoute } from './commands/route/route.ts'
import { defineSalvage } from './commands/salvage/command.ts'
import { defineSearch } from './commands/search/command.ts'
import { defineSetup } from './commands/setup/command.ts'
import { defineSliceCommands } from './commands/slice/command.ts'
import { defineStage } from './commands/stage/command.ts'
import { defineStorage } from './commands/storage/command.ts'
import { defineTask } from './commands/task/command.ts'
import { defineVerify } from './commands/verify/command.ts'
import { defineWebhook } from './commands/webhook/command.ts'
import { NeedsFullProgram } from './full-program.ts'
import { defineCompletion } from './help/completion.ts'
import { defineHelp } from './help/help.ts'
import { collect } from './input/collect.ts'
import { repositoryOption, withoutServer } from './input/global-options.ts'
import { numberFlag } from './input/number-flag.ts'
import { warnOfUnusedOptions } from './input/unused-options.ts'
import { collectFiles } from './input/wildcards.ts'
import { NeedsLinux, rejectNodeCommandsOnWindows } from './input/windows.ts'
import { warn } from './output/warn.ts'
import { withVersionCheck } from './session/old-server.ts'
import { type GlobalFlags, openSession } from './session/open-session.ts'
import type { CliEnvironment, CommandOutcome, Report, Session } from './session/session.ts'

/**
 * Runs one command line and returns its exit code. With `--json`, stdout receives one JSON document
 * with the result or the error. Human-readable errors always go to stderr.
 */
export async function runCli(
  args: readonly string[],
  environment: NodeEnvironment,
): Promise<number> {
  let exitCode = 0
  const exit = (code: number) => {
    exitCode = code
  }
  const argv = args[0] === '--version' ? ['version', ...args.slice(1)] : [...args]
  try {
    await defineProgram(environment, exit, argv[0]).parseAsync(argv, { from: 'user' })
  } catch (error) {
    const isJson = args.includes('--json')
    if (error instanceof NeedsLinux || error instanceof NeedsFullProgram) {
      return print(err(error.failure), isJson, environment)
    }
    if (!(error instanceof CommanderError)) return reportBug(error, environment)
    const { helpFailure, usageFailure } = await import('./help/usage-failure.ts')
    // Suggestions may name any command.
    const program = defineProgram(environment, exit)
    if (error.exitCode === 0 || error.code === 'commander.help') {
      // Commander has already printed the help, because it was requested or no command was given.
      const failure = helpFailure(program, argv)
      if (failure !== undefined) print(err(failure), false, environment)
      return error.exitCode === 0 ? 0 : 2
    }
    const message = error.message.replace(/^error: /, '').replaceAll('\n', ' ')
    const failure = usageFailure({ code: error.code, message }, program, argv)
    return print(err(failure), isJson, environment)
  }
  return exitCode
}

type Work = (session: Session) => CommandOutcome

/**
 * Defines the commands. Their code is loaded on demand, so that a node does not load the client. If
 * `only` names a command, most others are left out, since defining all would delay every start.
 */
export function defineProgram(
  environment: NodeEnvironment,
  exit: (code: number) => void,
  only?: string,
): Command {
  const program = new Command('aether')
    .description('A Maven repository that runs what you deploy to it.')
    .option(
      '--server <url>',
      `URL of the server (AETHER_SERVER, your last login, ${DEFAULT_SERVER})`,
    )
    .option('--token <token>', 'access token; setting AETHER_TOKEN is safer')
    .option('--repository <name>', 'repository (default: releases, snapshots or public)', collect)
    .option('--json', 'print one JSON document')
    .exitOverride()
    .configureOutput({
      writeOut: (text) => environment.stdout.write(text),
      writeErr: (text) => environment.stderr.write(text),
      outputError: () => {},
    })
  const isJson = () => program.opts<GlobalFlags>().json === true
  const finish = (result: Result<Report, Failure>) => exit(print(result, isJson(), environment))
  const run = async (work: Work) => {
    const session = await openSession(program.opts<GlobalFlags>(), environment)
    finish(session.ok ? await withVersionCheck(session.value, work) : session)
  }
  const startTrial = async (flags: ClusterStartFlags) => {
    const { clusterStart } = await import('./commands/cluster/start.ts')
    const result = await clusterStart(flags, isJson(), environment)
    if (result.ok) exit(result.value)
    else finish(result)
  }
  const definitions: Definitions = {
    'start stop': () => defineStartAndStop(program, environment, { exit, finish }),
    cluster: () => defineCluster(program, run, startTrial),
    backup: defineBackup,
    verify: defineVerify,
    salvage: defineSalvage,
    storage: defineStorage,
    'status doctor': defineDoctor,
    'login logout console': defineLogin,
    setup: defineSetup,
    'token access grant trust user whoami': defineAccess,
    audit: defineAudit,
    webhook: defineWebhook,
    repo: defineRepo,
    config: defineConfig,
    migrate: defineMigrate,
    mirror: defineMirror,
    cache: defineCache,
    messaging: defineMessaging,
    files: defineFiles,
    'run blueprint logs call secret infra': definePlatform,
    task: defineTask,
    route: defineRoute,
    admin: defineAdmin,
    slice: () =>
      defineSliceCommands(program, run, async (work) => {
        finish(await work({ environment, json: isJson() }))
      }),
    'deploy import versions why refresh resolve': defineArtifactCommands,
    search: defineSearch,
    diff: defineDiff,
    'affected sbom': defineContents,
    stage: defineStage,
    'delete trash block unblock promote usage': defineLifecycle,
    claim: defineClaim,
    advisories: defineAdvisories,
  }
  for (const define of selectDefinitions(definitions, only)) define(program, run)
  withoutServer(program.command('version'))
    .description('print the version')
    .action(async () => {
      const { version } = await import('./version.ts')
      finish(ok(version()))
    })
  defineCompletion(program, (text) => environment.stdout.write(text))
  defineHelp(program)
  rejectNodeCommandsOnWindows(process.platform, program)
  warnOfUnusedOptions(program, (text) => warn({ environment }, text))
  return program
}

type Define = (program: Command, run: (work: Work) => Promise<void>) => void

/** The functions that define commands, by the names of these commands. */
type Definitions = Readonly<Record<string, Define>>

function selectDefinitions(definitions: Definitions, only: string | undefined): Define[] {
  const found = Object.entries(definitions).find(([names]) => names.split(' ').includes(`${only}`))
  return found === undefined ? Object.values(definitions) : [found[1]]
}

type ExitHandlers = {
  readonly exit: (code: number) => void
  readonly finish: (result: Result<Report, Failure>) => void
}

function defineStartAndStop(
  program: Command,
  environment: NodeEnvironment,
  { exit, finish }: ExitHandlers,
): void {
  withoutServer(program.command('start'))
    .description('run a node until Ctrl-C or aether stop')
    .option('--data <directory>', 'data directory')
    .option('--host <address>', 'address to listen on')
    .option('--port <number>', 'port to listen on', numberFlag(0, 65_535))
    .option('--config <file>', 'settings file (default: aether.toml)')
    .option('--new-admin-token', 'replace a lost admin token')
    .option(
      '--check',
      'only validate the settings and the files they refer to; safe while a node is running',
    )
    .action(async (flags: StartFlags) => {
      const { start } = await import('./commands/node/start.ts')
      exit(await start(flags, program.opts<GlobalFlags>().json === true, environment))
    })
  program
    .command('stop')
    .description('stop a node and everything it runs')
    .option('--data <directory>', 'data directory of a local node, running or not')
    .option('--config <file>', 'settings file that the node was started with')
    .option('--node <id>', 'node to stop, if the server URL points to a load balancer')
    .action(async (flags: Pick<StartFlags, 'data' | 'config'> & { node?: string }) => {
      const { stop } = await import('./commands/node/stop.ts')
      const global = program.opts<GlobalFlags>()
      const stopFlags = { ...flags, server: global.server, token: global.token }
      // A bare `aether stop` means a node on this machine, and never the company's server.
      const usesLastLogin = stopFlags.node !== undefined
      finish(
        await stop(stopFlags, environment, () =>
          openSession(global, environment, { usesLastLogin }),
        ),
      )
    })
}

function defineArtifactCommands(program: Command, run: (work: Work) => Promise<void>): void {
  program
    .command('deploy')
    .argument('<jar...>', 'jars, POMs or other files', collectFiles)
    .addOption(
      repositoryOption('target repository (default: releases or snapshots, based on the version)'),
    )
    .description('upload jars with their POMs; coordinates come from the jars or the options')
    .option('--group <id>', 'override the groupId in the jar')
    .option('--artifact <id>', 'override the artifactId in the jar')
    .option('--version <version>', 'version to use if the jar declares none')
    .option('--classifier <classifier>', 'classifier of an attached file, such as sources')
    .option(
      '--packaging <packaging>',
      'packaging of the generated POM; required to generate a POM for a file with a classifier',
    )
    .option('--pom <file>', 'use this POM')
    .option('--allow-missing-parent', "deploy even if the server lacks the POM's parent or a BOM")
    .action((jars: string[], flags: DeployFlags) =>
      run(async (session) =>
        (await import('./commands/deploy/deploy-all.ts')).deployAll(jars, flags, session),
      ),
    )
  program
    .command('import <directory>')
    .addOption(
      repositoryOption(
        'target repository (default: same name as in the source; if that does not exist, releases and snapshots)',
      ),
    )
    .description(
      "import all artifacts, with their dates, from another server's directory or URL, or from a local Maven repository; later runs copy only new files",
    )
    .option('--dry-run', 'only show which files would go to which repository')
    .option('--raw', 'import a directory of plain files, which has no Maven artifacts')
    .option(
      '--as-cached',
      'look up artifacts in the upstreams, and import the files found there into the proxy cache instead of a hosted repository; asks which groupIds may be looked up',
    )
    .addOption(
      new Option(
        '--public-groups <groupIds>',
        'the groupIds, with their subgroups, that --as-cached looks up without asking',
      ).implies({ asCached: true }),
    )
    .option(
      '--overwrite',
      'also import files that were deleted or replaced here since an earlier import',
    )
    .option(
      '--accept-leftovers <file>',
      'ignore import failures for the files in this list (one per line)',
    )
    .action((from: string, flags: { dryRun?: boolean; asCached?: boolean }) =>
      run(async (session) =>
        (await import('./commands/import/command.ts')).importFrom(from, flags, session),
      ),
    )
  program
    .command('versions <group:artifact[:version]>')
    .addOption(repositoryOption('repository to query (default: public; for files, all)'))
    .description(
      "list an artifact's versions in ascending order, or the stored files of one version",
    )
    .action((artifact: string) =>
      run(async (session) =>
        (await import('./commands/resolve/versions.ts')).versions(artifact, session),
      ),
    )
  program
    .command('why <group:artifact:version>')
    .addOption(repositoryOption('repository to query (default: public)'))
    .description(
      'explain where a version comes from, or why builds do not get it; also accepts a file URL',
    )
    .action((artifact: string) =>
      run(async (session) => (await import('./commands/repo/why.ts')).why(artifact, session)),
    )
  program
    .command('refresh <group:artifact>')
    .description(
      "refresh an artifact's version list from the upstreams, and retry its missing files",
    )
    .action((artifact: string) =>
      run(async (session) => (await import('./commands/repo/why.ts')).refresh(artifact, session)),
    )
  program
    .command('resolve <coordinates>')
    .addOption(repositoryOption('repository to query (default: public)'))
    .description(
      'download and verify a file, given as group:artifact:version[:classifier@extension] or group:artifact:extension:classifier:version. The version may be RELEASE, LATEST or a range',
    )
    .option('-o, --output <file>', 'file to write; - is stdout')
    .action((text: string, { output }: { output?: string }) =>
      run(async (session) =>
        (await import('./commands/resolve/resolve.ts')).resolve(text, output, session),
      ),
    )
}

/** Prints a command's result or error, and returns the exit code for it. */
function print(
  result: Result<Report, Failure>,
  json: boolean,
  { stdout, stderr }: CliEnvironment,
): number {
  if (result.ok) {
    const { data, text, exitCode = 0 } = result.value
    if (json && data !== undefined) stdout.write(`${JSON.stringify(data, null, 2)}\n`)
    else if (text !== '') stdout.write(`${text}\n`)
    return exitCode
  }
  const { kind, cause, statusCode, message, next, lines, data } = result.error
  const document = { ...data, error: { kind, cause, statusCode, message, next, lines } }
  if (json) stdout.write(`${JSON.stringify(document, null, 2)}\n`)
  const details = [...(lines ?? []), ...(next === undefined ? [] : [`  ${next}`])]
  stderr.write([`aether: ${message}`, ...details, ''].join('\n'))
  return exitCodeOf(result.error)
}

/** Prints an unexpected error as one line. Prints the stack trace only if AETHER_DEBUG=1. */
function reportBug(error: unknown, { env, stderr }: CliEnvironment): number {
  const { message, stack } = error instanceof Error ? error : new Error(String(error))
  const showsStack = env['AETHER_DEBUG'] === '1'
  const details = showsStack
    ? stack
    : '  Please report it, and include the output of a run with AETHER_DEBUG=1.'
  stderr.write(`aether: this is a bug in aether: ${message}\n${details}\n`)
  return 1
}
