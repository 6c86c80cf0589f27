import type { Command } from 'commander'
import { repositoryOption, withoutServer } from '../../input/global-options.ts'
import { collectFiles } from '../../input/wildcards.ts'
import type { Outcome, Session } from '../../session/session.ts'
import type { ExportFlags } from './export.ts'

const PARTS = 'files that aether mirror export has written'

/** Adds `aether mirror …`. `run` executes a command and prints its result. */
export function defineMirror(
  program: Command,
  run: (work: (session: Session) => Outcome) => Promise<void>,
): void {
  const mirror = program
    .command('mirror')
    .description('carry what builds need into closed networks')
  defineFilling(mirror, run)
  defineKeys(mirror, run)
  withoutServer(mirror.command('verify'))
    .argument('<part...>', PARTS, collectFiles)
    .description('check parts without a server: that they are whole, and who signed them')
    .option('--trusted <key>', 'the public key that must have signed them, or its file')
    .action((parts: string[], { trusted }: { trusted?: string }) =>
      run(async (session) => (await import('./verify.ts')).verify(parts, trusted, session)),
    )
  withoutServer(mirror.command('approve'))
    .argument('<part...>', PARTS, collectFiles)
    .description('check parts and add a signature to each')
    .requiredOption('--key <file>', 'the private key to sign with')
    .action((parts: string[], { key }: { key: string }) =>
      run(async (session) => (await import('./verify.ts')).approve(parts, key, session)),
    )
  mirror
    .command('import')
    .argument('<part...>', PARTS, collectFiles)
    .description('take parts in, in any order and any number of times')
    .option('--allow-untrusted', 'also without the signature of a trusted key')
    .action((parts: string[], flags: { allowUntrusted?: boolean }) =>
      run(async (session) => (await import('./import.ts')).importParts(parts, flags, session)),
    )
  mirror
    .command('missing')
    .description('list what the parts so far have announced and this server lacks')
    .action(() => run(async (session) => (await import('./import.ts')).missing(session)))
  mirror
    .command('status')
    .description('show how the servers of other repositories answer, and how much of them is here')
    .action(() => run(async (session) => (await import('./status.ts')).status(session)))
}

/** The commands that say who signs, and whose parts are taken in. */
function defineKeys(
  mirror: Command,
  run: (work: (session: Session) => Outcome) => Promise<void>,
): void {
  mirror
    .command('key [file]')
    .description("print the server's public key, or that of a key file, which is made if missing")
    .action((file: string | undefined) =>
      run(async (session) =>
        file === undefined
          ? (await import('./trust.ts')).serverKey(session)
          : (await import('./verify.ts')).key(file, session),
      ),
    )
  mirror
    .command('trust [key]')
    .description('take in parts signed by this public key, or the one in this file; or list them')
    .option('--remove', 'no longer trust it')
    .action((key: string | undefined, flags: { remove?: boolean }) =>
      run(async (session) => (await import('./trust.ts')).trust(key, flags, session)),
    )
}

/** The commands for the open side. */
function defineFilling(
  mirror: Command,
  run: (work: (session: Session) => Outcome) => Promise<void>,
): void {
  mirror
    .command('record <site> <command...>')
    .addOption(repositoryOption('the repository to ask (default: public)'))
    .description('run Maven, Gradle or sbt with empty caches, and note all that it uses')
    .action((site: string, command: string[]) =>
      run(async (session) => (await import('./record.ts')).record(site, command, session)),
    )
  mirror
    .command('fetch <site> <file>')
    .addOption(repositoryOption('the repository to ask (default: public)'))
    .description('note what an SBOM, a gradle.lockfile or a list of dependencies names')
    .action((site: string, file: string) =>
      run(async (session) => (await import('./fetch.ts')).fetchList(site, file, session)),
    )
  mirror
    .command('export')
    .description('write what the site lacks, as signed zip files')
    .requiredOption('--for <site>', 'the site, as named when recording')
    .requiredOption('-o, --output <directory>', 'where to write the parts')
    .option('--again', 'everything, not only what the site was not sent yet')
    .option('--no-advisories', 'without the advisories, whose part Aether before 0.4.0 refuses')
    .action((flags: ExportFlags) =>
      run(async (session) => (await import('./export.ts')).exportParts(flags, session)),
    )
  mirror
    .command('list')
    .description('show the sites for which builds were recorded')
    .action(() => run(async (session) => (await import('./export.ts')).list(session)))
}
