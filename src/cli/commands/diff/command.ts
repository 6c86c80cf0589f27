import { type Command, Option } from 'commander'
import { repositoryOption } from '../../input/global-options.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { DiffFlags } from './diff.ts'

type Run = (work: (session: Session) => CommandOutcome) => Promise<void>

function collectNames(names: string, earlier: string[] = []): string[] {
  return earlier.concat(names.match(/[^\s,]+/g) ?? [])
}

/** Adds `aether diff`. */
export function defineDiff(program: Command, run: Run): void {
  const failOn = new Option(
    '--fail-on <what>',
    'exit with 1 on a breaking change or a dependent that would or may break, or if that could not be checked',
  )
  program
    .command('diff')
    .argument('<old>', 'group:artifact[:version], or a local jar')
    .argument(
      '[new...]',
      'a version, the local jars of one release, or with --from-used more libraries to upgrade (default: the latest stored release)',
    )
    .addOption(repositoryOption())
    .description('compare two versions of a library, and name the dependents that would break')
    .option('--all', 'print whole lists instead of their first 20 entries')
    .option('--patch', 'also print the changed sources as a unified diff')
    .option('--from-used', 'compare each dependent from the version that it uses now')
    .addOption(failOn.choices(['breaking', 'dependents', 'may-break']))
    .option('--allow-first', 'accept a local jar whose artifact has no release yet')
    .option(
      '--ignore <name>',
      "leave out a class, a package, or a dependent's group:artifact (repeatable)",
      collectNames,
    )
    .option(
      '--only <name>',
      'check only this application, as group:artifact (repeatable)',
      collectNames,
    )
    .action((first: string, others: string[], flags: DiffFlags) =>
      run(async (session) => (await import('./diff.ts')).diff([first, ...others], flags, session)),
    )
}
