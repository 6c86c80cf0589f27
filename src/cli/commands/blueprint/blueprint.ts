import type { Command } from 'commander'
import { collect } from '../../input/collect.ts'
import { repositoryOption } from '../../input/global-options.ts'
import { numberFlag, percentage } from '../../input/number-flag.ts'
import { parseTime } from '../../input/time-flag.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { UpgradeFlags } from '../infra/infra.ts'
import type { RunFlags } from '../run/run.ts'
import type { LogFlags } from './logs.ts'

type Run = (work: (session: Session) => CommandOutcome) => Promise<void>

/** Adds the application commands: `run`, `blueprint`, `logs`, `call`, `secret` and `infra`. */
export function definePlatform(program: Command, run: Run): void {
  defineRun(program, run)
  defineBlueprint(program, run)
  program
    .command('logs <blueprint> [slice]')
    .description('print the logs of all instances, including crashed instances')
    .option('-f, --follow', 'stream new lines until Ctrl-C')
    .option(
      '-n, --lines <number>',
      'number of lines (default: 100, or 10000 with --since)',
      numberFlag(0, 10_000),
    )
    .option('--since <time>', 'start time: an age such as 30m, or a date or time in UTC', parseTime)
    .action((name: string, slice: string | undefined, flags: LogFlags) =>
      run(async (session) => (await import('./logs.ts')).logs(name, slice, flags, session)),
    )
  program
    .command('call <service> <method> [input]')
    .description(
      'call a method of a slice or <blueprint>/<service>; give the input as JSON (- reads stdin)',
    )
    .action((service: string, method: string, input: string | undefined) =>
      run(async (session) => (await import('./call.ts')).call(service, method, input, session)),
    )
  defineSecret(program, run)
  defineInfra(program, run)
}

function defineRun(program: Command, run: Run): void {
  program
    .command('run <jar> [arguments...]')
    .usage('[options] <jar | group:artifact:version> [-- arguments...]')
    .description('run an executable jar or war from a file or repository, and route requests to it')
    .option('--name <name>', "blueprint name and URL path (default: the jar's name)")
    .option('--memory <size>', 'memory limit, such as 512MB')
    .option('--health <path>', 'health check path, which returns 2xx when the application is ready')
    .option(
      '--route <route>',
      'route, such as / or shop.example/; repeatable (default: /<name>/)',
      collect,
    )
    .option('--keep-prefix', 'forward the full path, for an application with its own context path')
    .option(
      '--classpath <from>',
      `where a thin jar lists its dependencies: "pom", or the path of a file in the jar, such as gradle.lockfile`,
    )
    .option('--java <version>', 'Java version, such as 21 (default: one that all nodes have)')
    .option('--no-port', 'run a worker that does not listen on a port')
    .option('--start-timeout <duration>', 'maximum startup time (default: 2m)')
    .option(
      '--min-healthy-time <duration>',
      'how long a new instance must stay healthy (default: 5s, or 60s for a worker)',
    )
    .option(
      '--env <name=value...>',
      'environment variables; the value secret:<name> refers to a secret',
    )
    .option('--replace', 'replace a blueprint of this name even if it was applied from a file')
    .option(...INHERIT)
    .action((jar: string, args: string[], flags: RunFlags, command: Command) => {
      // Require `--`, so that a second jar matched by target/*.jar is not passed as an argument.
      const rawArgs: readonly string[] = Reflect.get(program, 'rawArgs')
      if (args.length > 0 && !rawArgs.includes('--')) {
        command.error(
          `run accepts only one jar. To pass arguments to the jar, use: -- ${args.join(' ')}`,
        )
      }
      return run(async (session) => (await import('../run/run.ts')).run(jar, args, flags, session))
    })
}

function defineBlueprint(program: Command, run: Run): void {
  const admin = () => import('./blueprint-admin.ts')
  const blueprint = program
    .command('blueprint')
    .description('manage applications defined in TOML files')
  blueprint
    .command('apply <file>')
    .description('apply a blueprint, and show progress until all instances are healthy')
    .option('--dry-run', 'only check the file, and show its settings and what would change')
    .option('--no-wait', 'return immediately')
    .option(
      '--canary <share>',
      'run as a canary beside the current version, with this share of traffic',
      percentage,
    )
    .option(...INHERIT)
    .action(
      (file: string, flags: { dryRun?: true; wait: boolean; canary?: number; inherit?: true }) =>
        run(async (session) => (await admin()).apply(file, flags, session)),
    )
  blueprint
    .command('list')
    .description('list blueprints')
    .action(() => run(async (session) => (await admin()).list(session)))
  blueprint
    .command('status <name>')
    .alias('show')
    .description("show a blueprint's instances with their node, state and memory")
    .action((name: string) => run(async (session) => (await admin()).status(name, session)))
  blueprint
    .command('history <name>')
    .description('show the applied revisions')
    .action((name: string) => run(async (session) => (await admin()).history(name, session)))
  defineRestartAndScale(blueprint, run)
  blueprint
    .command('promote <name>')
    .description('replace the current version with the canary')
    .action((name: string) => run(async (session) => (await admin()).promote(name, session)))
  blueprint
    .command('rollback <name>')
    .description('stop the canary, or roll back to an earlier revision')
    .option('--revision <number>', 'the revision to roll back to', numberFlag(1, 1_000_000))
    .option('--allow-blocked', 'roll back even if that revision has a blocked jar')
    .action((name: string, flags: { revision?: number; allowBlocked?: true }) =>
      run(async (session) => (await admin()).rollback(name, flags, session)),
    )
  blueprint
    .command('delete <name>')
    .alias('remove')
    .description("stop a blueprint's instances and delete it")
    .option(
      '--data',
      'also delete its maps, caches, messages, buckets and data directories, even if the blueprint itself is already deleted',
    )
    .action((name: string, { data = false }: { data?: boolean }) =>
      run(async (session) => (await admin()).remove(name, data, session)),
    )
  defineData(blueprint, run)
}

function defineData(blueprint: Command, run: Run): void {
  const admin = () => import('./data-directories.ts')
  blueprint
    .command('data [name]')
    .description('list attached and detached data directories')
    .action((name?: string) => run(async (session) => (await admin()).listData(name, session)))
  blueprint
    .command('delete-data <directory>')
    .description('delete a detached data directory and its files, or give up a missing one')
    .action((id: string) => run(async (session) => (await admin()).deleteData(id, session)))
}

function defineRestartAndScale(blueprint: Command, run: Run): void {
  const admin = () => import('./blueprint-admin.ts')
  blueprint
    .command('restart <name> [slice]')
    .description('perform a rolling restart with the same jars and secret values')
    .action((name: string, slice: string | undefined) =>
      run(async (session) => (await admin()).restart(name, slice, session)),
    )
  blueprint
    .command('scale <name> <slice>')
    .argument('<instances>', 'instance count from 0 to 100; 0 pauses the slice', numberFlag(0, 100))
    .description("set a slice's instance count until the next apply")
    .action((name: string, slice: string, instances: number) =>
      run(async (session) => (await admin()).scale(name, slice, instances, session)),
    )
}

function defineSecret(program: Command, run: Run): void {
  const admin = () => import('./secret.ts')
  const secret = program.command('secret').description('manage secret values for applications')
  secret
    .command('set <name>')
    .description('set a secret; prompts for the value or reads it from stdin')
    .action((name: string) => run(async (session) => (await admin()).setSecret(name, session)))
  secret
    .command('list')
    .description('list secret names')
    .action(() => run(async (session) => (await admin()).listSecrets(session)))
  secret
    .command('delete <name>')
    .alias('remove')
    .description('delete a secret')
    .action((name: string) => run(async (session) => (await admin()).deleteSecret(name, session)))
}

function defineInfra(program: Command, run: Run): void {
  const admin = () => import('../infra/infra.ts')
  const infra = program
    .command('infra')
    .description('manage the services that blueprints can depend on')
  infra
    .command('list')
    .description('list services with version and state')
    .action(() => run(async (session) => (await admin()).listServices(session)))
  infra
    .command('install <name-or-jar>')
    .addOption(repositoryOption('where to store the jar'))
    .alias('add')
    .description('install a bundled service or your own jar')
    .action((name: string) => run(async (session) => (await admin()).install(name, session)))
  infra
    .command('upgrade [name] [version]')
    .description('upgrade to a version (default: the latest), one node at a time')
    .option(
      '--wait-for-nodes <seconds>',
      'before upgrading, wait up to this long for all nodes to run the same Aether version as this CLI',
      numberFlag(1, 86_400),
    )
    .action((name: string | undefined, version: string | undefined, flags: UpgradeFlags) =>
      run(async (session) => (await admin()).upgrade(name, version, flags, session)),
    )
}

const INHERIT = [
  '--inherit',
  'take over the data, permissions, keys and logs of a deleted blueprint of this name',
] as const
