import type { Command } from 'commander'
import { collect } from '../../input/collect.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

type Run = (work: (session: Session) => CommandOutcome) => Promise<void>

type RunFlags = { readonly env?: readonly string[] }

/** Adds `aether task …`. */
export function defineTask(program: Command, run: Run): void {
  const loadAdmin = () => import('./task-admin.ts')
  const task = program.command('task').description("run a slice's jar once, such as for a data fix")
  task
    .command('run <blueprint> [slice] [arguments...]')
    .usage('[options] <blueprint> [slice] [-- arguments...]')
    .description("run a slice's jar once, print its output, and exit with its exit code")
    .option(
      '--env <name=value>',
      'an additional variable; the value secret:<name> refers to a secret; repeatable',
      collect,
    )
    .allowUnknownOption()
    .action(
      (
        _blueprint: string,
        _slice: unknown,
        _args: unknown,
        { env }: RunFlags,
        command: Command,
      ) => {
        const args = argumentsAfterDashes(program)
        const names = command.args.slice(0, command.args.length - args.length)
        const option = names.find((name) => name.startsWith('-'))
        if (option !== undefined) {
          return command.error(`unknown option '${option}'; write the program's arguments after --`)
        }
        const [blueprint, slice, ...surplus] = names
        if (blueprint === undefined || surplus.length > 0) {
          return command.error(
            'write the blueprint and slice before --, and the arguments after it',
          )
        }
        return run(async (session) =>
          (await loadAdmin()).runOnce(blueprint, { slice, args, env }, session),
        )
      },
    )
  task
    .command('list <blueprint>')
    .description('list running and recent tasks')
    .action((name: string) => run(async (session) => (await loadAdmin()).list(name, session)))
  task
    .command('logs <id>')
    .description("print a task's output until it has finished, and exit with its exit code")
    .action((id: string) => run(async (session) => (await loadAdmin()).attach(id, session)))
  task
    .command('stop <id>')
    .description('stop a task, and wait until it has exited')
    .action((id: string) => run(async (session) => (await loadAdmin()).stop(id, session)))
}

/**
 * Returns the arguments after `--`. They are read from the raw command line, because Commander
 * drops the `--`, and the first argument could then be mistaken for the optional slice.
 */
function argumentsAfterDashes(program: Command): readonly string[] {
  const rawArgs: readonly string[] = Reflect.get(program, 'rawArgs')
  const dashesIndex = rawArgs.indexOf('--')
  return dashesIndex === -1 ? [] : rawArgs.slice(dashesIndex + 1)
}
