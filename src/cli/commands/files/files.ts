import type { Command } from 'commander'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Adds the `aether files` commands. `run` executes a command and prints its result. */
export function defineFiles(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  const files = program.command('files').description('manage S3 buckets (administrators only)')
  files
    .command('list')
    .description('list the buckets of all blueprints')
    .action(() => run(async (session) => (await loadCommands()).filesList(session)))
  files
    .command('stats [blueprint]')
    .alias('show')
    .description('show quota usage per blueprint')
    .action((blueprint: string | undefined) =>
      run(async (session) => (await loadCommands()).filesStats(blueprint, session)),
    )
  files
    .command('key <blueprint>')
    .description("print a blueprint's S3 endpoint and keys as shell variables")
    .action((blueprint: string) =>
      run(async (session) => (await loadCommands()).filesKey(blueprint, session)),
    )
  files
    .command('rotate-key <blueprint>')
    .description(
      "rotate a blueprint's S3 key; the old key stays valid until you run aether files retire-key",
    )
    .action((blueprint: string) =>
      run(async (session) => (await loadCommands()).filesRotateKey(blueprint, session)),
    )
  files
    .command('retire-key <blueprint>')
    .description("revoke a blueprint's old S3 key and the URLs signed with it")
    .option('--force', 'revoke the key even if running instances still use it')
    .action((blueprint: string, { force }: { force?: true }) =>
      run(async (session) => (await loadCommands()).filesRetireKey(blueprint, force, session)),
    )
  files
    .command('publish <blueprint> <bucket>')
    .description("allow anonymous reads of a bucket's objects that have the public-read ACL")
    .option('--as <name>', 'public name, unique in the cluster (default: the bucket name)')
    .action((blueprint: string, bucket: string, { as }: { as?: string }) =>
      run(async (session) => (await loadCommands()).filesPublish(blueprint, bucket, as, session)),
    )
  files
    .command('unpublish <blueprint> <bucket>')
    .description('disable anonymous reads of a bucket, so that all requests must be signed')
    .action((blueprint: string, bucket: string) =>
      run(async (session) => (await loadCommands()).filesUnpublish(blueprint, bucket, session)),
    )
}

function loadCommands(): Promise<typeof import('./files-admin.ts')> {
  return import('./files-admin.ts')
}
