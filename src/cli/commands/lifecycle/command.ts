import type { Command } from 'commander'
import { TRASH_DAYS } from '../../../api-types/trash-retention.ts'
import { withCheckOptions } from '../../input/check-options.ts'
import { repositoryOption } from '../../input/global-options.ts'
import { numberFlag } from '../../input/number-flag.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { BlockFlags } from './block.ts'
import type { PromoteFlags } from './promote.ts'
import type { DeleteFlags, TrashFlags } from './trash.ts'

type Run = (work: (session: Session) => CommandOutcome) => Promise<void>

/** Adds `aether delete`, `trash`, `block`, `unblock`, `promote` and `usage`. */
export function defineLifecycle(program: Command, run: Run): void {
  defineTrash(program, run)
  const blocks = () => import('./block.ts')
  const block = program
    .command('block [target]')
    .addOption(repositoryOption())
    .description(
      "block a library (g:a, g:a:v, 'g:a:[1.0,1.5)') or a file (SHA-256, SHA-1) for all builds",
    )
    .option('--reason <text>', 'reason to show when the block fails a build, such as a CVE ID')
    .option('--modules', modulesHelp('block'))
    .action((target: string | undefined, flags: BlockFlags) =>
      run(async (session) => (await blocks()).block(target, flags, session)),
    )
  block
    .command('list')
    .description('list blocks')
    .action(() => run(async (session) => (await blocks()).blockList(session)))
  block
    .command('add <target>')
    .addOption(repositoryOption())
    .description('same as aether block <target>; accepts --reason and --modules')
    .action((target: string) =>
      run(async (session) => (await blocks()).block(target, block.opts(), session)),
    )
  for (const command of [block.command('remove <target>'), program.command('unblock <target>')]) {
    command
      .description('remove a block')
      .option('--modules', modulesHelp('unblock'))
      .action((target: string) =>
        run(async (session) =>
          (await blocks()).unblock(target, command.optsWithGlobals(), session),
        ),
      )
  }
  const promote = program
    .command('promote <group:artifact:version>')
    .description('copy a release between hosted repositories; the artifact name may end in *')
    .requiredOption('--from <repository>', 'source repository')
    .requiredOption('--to <repository>', 'target repository')
    .option('--modules', modulesHelp('promote'))
    .option('--dry-run', 'only run the checks, and show what would be promoted')
    .option('--allow-missing-dependencies', 'accept dependencies that the target repository lacks')
    .option(
      '--allow-missing-modules',
      'accept a parent POM or BOM that manages modules that the target repository lacks',
    )
  withCheckOptions(promote).action((artifact: string, flags: PromoteFlags) =>
    run(async (session) => (await import('./promote.ts')).promoteBuild(artifact, flags, session)),
  )
  program
    .command('usage [group:artifact[:version]]')
    .addOption(repositoryOption())
    .description('show downloads, last use and recent users (default: all repositories)')
    .action((artifact: string | undefined) =>
      run(async (session) => (await import('./usage.ts')).usage(artifact, session)),
    )
}

function modulesHelp(verb: string): string {
  return `also ${verb} the other modules of the release that g:a:v belongs to`
}

function defineTrash(program: Command, run: Run): void {
  const commands = () => import('./trash.ts')
  program
    .command('delete <target>')
    .addOption(repositoryOption())
    .description(
      `move g:a:v, g:a, a group or a path to the trash, where it stays for ${TRASH_DAYS} days; a publisher can take back its own unused release`,
    )
    .option('--purge', 'delete permanently')
    .option('--force', 'delete even what releases or applications need, without asking')
    .option('--dry-run', 'only show what would be deleted')
    .option('--modules', modulesHelp('delete'))
    .action((target: string, flags: DeleteFlags) =>
      run(async (session) => (await commands()).remove(target, flags, session)),
    )
  const trash = program.command('trash').description('list, restore or purge deleted artifacts')
  trash.hook('preSubcommand', rejectDeletingVerb)
  const subcommand = (name: 'list' | 'restore' | 'purge', description: string) =>
    trash
      .command(`${name} [target]`, { isDefault: name === 'list' })
      .addOption(repositoryOption())
      .description(description)
      .option('--deletion <id>', 'select the files removed by one delete or cleanup run')
      .action((target: string | undefined, flags: TrashFlags) =>
        run(async (session) => (await commands())[name](target, flags, session)),
      )
  subcommand('list', 'show what is in the trash, newest first').option(
    '--limit <number>',
    'maximum number of results (default: 100)',
    numberFlag(1, 10_000),
  )
  subcommand(
    'restore',
    'undo the latest deletion of g:a:v, g:a, a group or a path, and of what it needs',
  ).option('--modules', modulesHelp('restore'))
  subcommand('purge', 'delete permanently').option('--all', 'everything in the trash')
}

/**
 * Verbs that `aether trash` rejects. They could also mean "move to the trash", so they must not be
 * aliases of the irreversible `purge`.
 */
const DELETING_VERBS: ReadonlySet<string> = new Set(['rm', 'remove', 'delete', 'empty', 'clear'])

/** Rejects a verb such as `rm`, which the default subcommand `list` would treat as its target. */
function rejectDeletingVerb(trash: Command): void {
  const [word = ''] = trash.args
  if (DELETING_VERBS.has(word)) {
    trash.error(`unknown command '${word}'`, { code: 'commander.unknownCommand' })
  }
}
