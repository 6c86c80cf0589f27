import type { Command } from 'commander'
import { repositoryOption, withoutServer } from '../../input/global-options.ts'
import { numberFlag } from '../../input/number-flag.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { CreateFlags } from './create.ts'
import type { ExtractFlags } from './extract.ts'
import type { RestoreFlags } from './restore.ts'
import type { SetupFlags } from './setup.ts'

const KEY_HELP =
  'encryption key file for secrets (default: key_file in [backup] for the configured directory, otherwise ~/.config/aether/backup.key)'

const DIRECTORY_HELP = 'a directory or s3://bucket/prefix (default: the one in [backup])'

/** Adds `aether backup …`. `run` executes a command and prints its result. */
export function defineBackup(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  const backup = program
    .command('backup')
    .description('back up and restore a running node or cluster (administrators only)')
  backup
    .command('setup <destination>')
    .description(
      'schedule daily backups to a directory or to s3://bucket/prefix, without a restart; run it on the server',
    )
    .option(
      '--config <file>',
      "the node's settings file (default: aether.toml, or that of the systemd service)",
    )
    .option(
      '--key <file>',
      'encryption key file for secrets (default: the configured key, or backup.key beside the settings file); created if missing',
    )
    .action((destination: string, flags: SetupFlags) =>
      run(async (session) => (await import('./setup.ts')).setup(destination, flags, session)),
    )
  backup
    .command('create <directory>')
    .description('create an incremental backup in a directory or at s3://bucket/prefix')
    .option('--key <file>', `${KEY_HELP}; created if missing`)
    .option(
      '--keep <count>',
      "keep this many recent backups, and remove this server's older ones",
      numberFlag(1, 1_000_000),
    )
    .action((directory: string, flags: CreateFlags) =>
      run(async (session) => (await import('./create.ts')).create(directory, flags, session)),
    )
  withoutServer(backup.command('list'))
    .description('list the backups in a directory, and say if one is running; needs no server')
    .argument('[directory]', DIRECTORY_HELP)
    .action((directory: string | undefined) =>
      run(async (session) => (await import('./inspect.ts')).list(directory, session)),
    )
  withoutServer(backup.command('verify'))
    .description('read and verify one or all backups in a directory; needs no server')
    .argument('[directory]', DIRECTORY_HELP)
    .argument('[id]')
    .option('--key <file>', KEY_HELP)
    .action((directory: string | undefined, id: string | undefined, { key }: { key?: string }) =>
      run(async (session) => (await import('./inspect.ts')).verify(directory, id, key, session)),
    )
  withoutServer(backup.command('extract <directory> <target>'))
    .description(
      'copy g:a:v, g:a, a group or a path from a backup into a folder, for aether import; needs no server or key',
    )
    .requiredOption('--to <folder>', 'a new or empty folder')
    .option('--backup <id>', 'the backup to read (default: the newest that has the target)')
    .addOption(repositoryOption('extract only from this repository'))
    .action((directory: string, target: string, flags: ExtractFlags) =>
      run(async (session) =>
        (await import('./extract.ts')).extract(directory, target, flags, session),
      ),
    )
  backup
    .command('restore <directory> [id]')
    .description('restore a backup (default: the latest) into an empty node or cluster')
    .option('--key <file>', KEY_HELP)
    .option(
      '--without-key',
      'restore without the encryption key; only artifacts and durable maps are restored',
    )
    .option('--skip-damaged', 'restore what is readable in a damaged backup, and list the losses')
    .option(
      '--take-over',
      'make this the production server at once, as aether backup take-over does',
    )
    .action((directory: string, id: string | undefined, flags: RestoreFlags) =>
      run(async (session) => (await import('./restore.ts')).restore(directory, id, flags, session)),
    )
  backup
    .command('take-over')
    .description(
      'declare a restored server the production server, so that it runs applications, sends webhooks and orders certificates',
    )
    .action(() => run(async (session) => (await import('./take-over.ts')).takeOver(session)))
}
