import { type Command, Option } from 'commander'
import { repositoryOption } from '../../input/global-options.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { DiffFlags } from './diff.ts'

type Run = (work: (session: Session) => CommandOutcome) => Promise<void>

/** Adds `aether diff`. */
export function defineDiff(program: Command, run: Run): void {
  const failOn = new Option(
    '--fail-on <what>',
    'exit with 1 on a breaking change or a broken dependent, or if that could not be checked',
  )
  program
    .command('diff')
    .argument('<old>', 'group:artifact[:version], or a local jar')
    .argument('[new]', 'a version, or a local jar (default: the latest stored release)')
    .addOption(repositoryOption())
    .description('compare two versions of a library, and name the dependents that would break')
    .option('--all', 'print whole lists instead of their first 20 entries')
    .option('--patch', 'also print the changed sources as a unified diff')
    .addOption(failOn.choices(['breaking', 'dependents']))
    .action((first: string, second: string | undefined, flags: DiffFlags) =>
      run(async (session) => (await import('./diff.ts')).diff(first, second, flags, session)),
    )
}
