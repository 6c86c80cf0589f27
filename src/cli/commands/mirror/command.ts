import type { Command } from 'commander'
import { repositoryOption, withoutServer } from '../../input/global-options.ts'
import { collectFiles } from '../../input/wildcards.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { ExportFlags } from './export.ts'
import type { VerifyFlags } from './verify.ts'

const PARTS_HELP = 'files written by aether mirror export'

/** Adds the `aether mirror` commands. `run` executes a command and prints its result. */
export function defineMirror(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  const mirror = program
    .command('mirror')
    .description('transfer build dependencies to air-gapped networks')
  defineExportCommands(mirror, run)
  defineKeyCommands(mirror, run)
  withoutServer(mirror.command('verify'))
    .argument('<part...>', PARTS_HELP, collectFiles)
    .description('verify the integrity of bundle parts and show their signers; needs no server')
    .option('--trusted <key>', 'require a signature from this public key or key file')
    .option('--list', 'list the libraries in each part, with their sizes')
    .action((parts: string[], flags: VerifyFlags) =>
      run(async (session) => (await import('./verify.ts')).verify(parts, flags, session)),
    )
  withoutServer(mirror.command('approve'))
    .argument('<part...>', PARTS_HELP, collectFiles)
    .description('verify bundle parts and add a signature to each')
    .requiredOption('--key <file>', 'the private key to sign with')
    .action((parts: string[], { key }: { key: string }) =>
      run(async (session) => (await import('./verify.ts')).approve(parts, key, session)),
    )
  mirror
    .command('import')
    .argument('<part...>', PARTS_HELP, collectFiles)
    .description('import bundle parts, in any order; safe to repeat')
    .option('--allow-untrusted', 'accept parts that are not signed by a trusted key')
    .action((parts: string[], flags: { allowUntrusted?: boolean }) =>
      run(async (session) => (await import('./import.ts')).importParts(parts, flags, session)),
    )
  mirror
    .command('missing')
    .description(
      'list the files that are missing because their bundle part has not been imported yet',
    )
    .action(() => run(async (session) => (await import('./import.ts')).missing(session)))
  mirror
    .command('wanted')
    .argument('[project...]', 'also list what these Maven or Gradle projects declare and lack')
    .addOption(repositoryOption('repository that the projects use (default: public)'))
    .description('list the artifacts that builds could not download from offline proxies')
    .action((projects: string[]) =>
      run(async (session) => (await import('./wanted.ts')).wanted(projects, session)),
    )
  mirror
    .command('status')
    .description('show upstream health and cache size')
    .action(() => run(async (session) => (await import('./status.ts')).status(session)))
}

/** Adds the commands that manage signing keys and trusted keys. */
function defineKeyCommands(
  mirror: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  mirror
    .command('key [file]')
    .description(
      'print the public key of the server, or of the given key file (created if missing)',
    )
    .action((file: string | undefined) =>
      run(async (session) =>
        file === undefined
          ? (await import('./trust.ts')).serverKey(session)
          : (await import('./verify.ts')).key(file, session),
      ),
    )
  mirror
    .command('trust [key]')
    .description(
      'add a trusted public key (text or file) for verifying bundle parts; without an argument, list trusted keys',
    )
    .option('--remove', 'stop trusting the key')
    .action((key: string | undefined, flags: { remove?: boolean }) =>
      run(async (session) => (await import('./trust.ts')).trust(key, flags, session)),
    )
}

/** Adds the commands that record and export content on the connected side of the air gap. */
function defineExportCommands(
  mirror: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  mirror
    .command('record <site> <command...>')
    .addOption(repositoryOption('repository to query (default: public)'))
    .description('run Maven, Gradle or sbt with empty caches, and record every download')
    .action((site: string, command: string[]) =>
      run(async (session) => (await import('./record.ts')).record(site, command, session)),
    )
  mirror
    .command('fetch <site> <file>')
    .addOption(repositoryOption('repository to query (default: public)'))
    .description(
      'record the dependencies that are listed in an SBOM, gradle.lockfile or dependency list',
    )
    .option(
      '--closure',
      'also record all that they depend on; use it for the list of aether mirror wanted',
    )
    .action((site: string, file: string, flags: { closure?: boolean }) =>
      run(async (session) => (await import('./fetch.ts')).fetchList(site, file, flags, session)),
    )
  mirror
    .command('export')
    .description('export the content that a site is missing, as signed zip files')
    .requiredOption(
      '--for <site>',
      'the site name that you used with aether mirror record or fetch',
    )
    .requiredOption('-o, --output <directory>', 'output directory for the parts')
    .option('--again', 'export everything, including content already sent to the site')
    .option('--sources', "add the sources jars of the site's libraries, now and in later bundles")
    .option('--no-sources', 'stop adding sources jars for the site')
    .option('--no-advisories', 'leave the advisories out of the bundle')
    .action((flags: ExportFlags) =>
      run(async (session) => (await import('./export.ts')).exportParts(flags, session)),
    )
  mirror
    .command('list')
    .description('list sites with recorded builds')
    .action(() => run(async (session) => (await import('./export.ts')).list(session)))
}
