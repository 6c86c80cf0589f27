import type { Command } from 'commander'
import { collect } from '../../input/collect.ts'
import { repositoryOption } from '../../input/global-options.ts'
import { numberFlag, percentage } from '../../input/number-flag.ts'
import { parseTime } from '../../input/time-flag.ts'
import type { Outcome, Session } from '../../session/session.ts'
import type { UpgradeFlags } from '../infra/infra.ts'
import type { RunFlags } from '../run/run.ts'
import type { LogFlags } from './logs.ts'

type Run = (work: (session: Session) => Outcome) => Promise<void>

/**
 * Adds the commands for applications: `aether run`, `aether blueprint …`, `aether logs`, `aether
 * call`, `aether secret …`, `aether infra …`, `aether audit`.
 */
export function definePlatform(program: Command, run: Run): void {
  defineRun(program, run)
  defineBlueprint(program, run)
  program
    .command('logs <blueprint> [slice]')
    .description('print the output of all instances, crashed ones too')
    .option('-f, --follow', 'keep printing until Ctrl-C')
    .option(
      '-n, --lines <number>',
      'number of lines (default: 100, or 10000 with --since)',
      numberFlag(0, 10_000),
    )
    .option('--since <time>', 'an age such as 30m, or a date or time in UTC', parseTime)
    .action((name: string, slice: string | undefined, flags: LogFlags) =>
      run(async (session) => (await import('./logs.ts')).logs(name, slice, flags, session)),
    )
  program
    .command('call <service> <method> [input]')
    .description('call a slice, or <blueprint>/<service>, with JSON, or - for standard input')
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
    .description('start an executable jar or war, or one in a repository, and route requests to it')
    .option('--name <name>', 'of the blueprint and the path (default: the name of the jar)')
    .option('--memory <size>', 'memory limit, such as 512MB')
    .option('--health <path>', 'path that answers with 2xx when the program is ready')
    .option(
      '--route <route>',
      'such as / or shop.example/; repeatable (default: /<name>/)',
      collect,
    )
    .option('--keep-prefix', 'pass on the whole path, to a program with its own context path')
    .option(
      '--classpath <from>',
      'for a thin jar: pom, or a list of its dependencies in the jar, such as gradle.lockfile',
    )
    .option('--no-port', 'for a worker that opens no port')
    .option('--start-timeout <duration>', 'how long it may take to start (default: 2m)')
    .option('--min-healthy-time <duration>', 'how long it has to stay healthy (default: 5s)')
    .option(
      '--env <name=value...>',
      'environment variables; secret:<name> as the value is a secret',
    )
    .action((jar: string, args: string[], flags: RunFlags, command: Command) => {
      // A second jar, as from target/*.jar, is no argument for the first.
      const typed: readonly string[] = Reflect.get(program, 'rawArgs')
      if (args.length > 0 && !typed.includes('--')) {
        command.error(`run takes one jar; arguments for it stand after --: -- ${args.join(' ')}`)
      }
      return run(async (session) => (await import('../run/run.ts')).run(jar, args, flags, session))
    })
}

function defineBlueprint(program: Command, run: Run): void {
  const admin = () => import('./blueprint-admin.ts')
  const blueprint = program
    .command('blueprint')
    .description('run applications as TOML files describe them')
  blueprint
    .command('apply <file>')
    .description('run what the file describes; shows progress until all instances are healthy')
    .option('--dry-run', 'only check the file, and show its settings and what would change')
    .option('--no-wait', 'return at once')
    .option('--canary <share>', 'run it beside the current version, with this share', percentage)
    .action((file: string, flags: { dryRun?: true; wait: boolean; canary?: number }) =>
      run(async (session) => (await admin()).apply(file, flags, session)),
    )
  blueprint
    .command('list')
    .description('all blueprints')
    .action(() => run(async (session) => (await admin()).list(session)))
  blueprint
    .command('status <name>')
    .alias('show')
    .description('show its instances with node, state and memory')
    .action((name: string) => run(async (session) => (await admin()).status(name, session)))
  blueprint
    .command('history <name>')
    .description('show the applied revisions')
    .action((name: string) => run(async (session) => (await admin()).history(name, session)))
  defineOperations(blueprint, run)
  blueprint
    .command('promote <name>')
    .description('have the canary replace the version beside it')
    .action((name: string) => run(async (session) => (await admin()).promote(name, session)))
  blueprint
    .command('rollback <name>')
    .description('end the canary, or go back to an earlier revision')
    .option('--revision <number>', 'a revision from the history', numberFlag(1, 1_000_000))
    .action((name: string, flags: { revision?: number }) =>
      run(async (session) => (await admin()).rollback(name, flags.revision, session)),
    )
  blueprint
    .command('delete <name>')
    .alias('remove')
    .description('stop its instances and remove it')
    .option('--data', 'delete their maps and data directories too; also after a plain delete')
    .action((name: string, { data = false }: { data?: boolean }) =>
      run(async (session) => (await admin()).remove(name, data, session)),
    )
  defineData(blueprint, run)
}

function defineData(blueprint: Command, run: Run): void {
  const admin = () => import('./data-directories.ts')
  blueprint
    .command('data [name]')
    .description('list data directories, detached ones too')
    .action((name?: string) => run(async (session) => (await admin()).listData(name, session)))
  blueprint
    .command('delete-data <directory>')
    .description('delete a detached data directory with its files')
    .action((id: string) => run(async (session) => (await admin()).deleteData(id, session)))
}

function defineOperations(blueprint: Command, run: Run): void {
  const admin = () => import('./blueprint-admin.ts')
  blueprint
    .command('restart <name> [slice]')
    .description('replace its instances step by step, with the same jars and secret values')
    .action((name: string, slice: string | undefined) =>
      run(async (session) => (await admin()).restart(name, slice, session)),
    )
  blueprint
    .command('scale <name> <slice>')
    .argument('<instances>', 'from 0, which pauses the slice, to 100', numberFlag(0, 100))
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
    .description('ask for the value, or take it from standard input')
    .action((name: string) => run(async (session) => (await admin()).setSecret(name, session)))
  secret
    .command('list')
    .description('their names')
    .action(() => run(async (session) => (await admin()).listSecrets(session)))
  secret
    .command('delete <name>')
    .alias('remove')
    .description('forget it')
    .action((name: string) => run(async (session) => (await admin()).deleteSecret(name, session)))
}

function defineInfra(program: Command, run: Run): void {
  const admin = () => import('../infra/infra.ts')
  const infra = program.command('infra').description('manage services that blueprints can require')
  infra
    .command('list')
    .description('list services with version and state')
    .action(() => run(async (session) => (await admin()).listServices(session)))
  infra
    .command('install <name-or-jar>')
    .addOption(repositoryOption('where to store the jar'))
    .alias('add')
    .description('install a service that comes with Aether, or your own jar')
    .action((name: string) => run(async (session) => (await admin()).install(name, session)))
  infra
    .command('upgrade [name] [version]')
    .description('run the newest version, or this one, on one node after the other')
    .option(
      '--wait-for-nodes <seconds>',
      'first wait this long at most until all nodes run the version of this command',
      numberFlag(1, 86_400),
    )
    .action((name: string | undefined, version: string | undefined, flags: UpgradeFlags) =>
      run(async (session) => (await admin()).upgrade(name, version, flags, session)),
    )
}
