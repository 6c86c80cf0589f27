import type { Command } from 'commander'
import { repositoryOption } from '../../input/global-options.ts'
import { numberFlag } from '../../input/number-flag.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { SbomFlags } from './sbom.ts'

type Run = (work: (session: Session) => CommandOutcome) => Promise<void>

/** Adds `aether affected` and `aether sbom`. */
export function defineContents(program: Command, run: Run): void {
  program
    .command('affected')
    .addOption(repositoryOption())
    .description(
      'list the running applications, hosted artifacts and downloads that contain a library or match an advisory',
    )
    .argument('<library>', 'advisory ID, CVE, group:artifact[:version or range], or checksum')
    .option(
      '--limit <number>',
      'maximum number of hosted artifacts (default: 100)',
      numberFlag(1, 10_000),
    )
    .action((target: string, flags: { limit?: number }) =>
      run(async (session) => (await import('./affected.ts')).affected(target, flags, session)),
    )
  program
    .command('sbom')
    .addOption(repositoryOption())
    .description("print a version's CycloneDX SBOM: contents, dependencies, licences and findings")
    .argument('<version>', 'group:artifact:version')
    .option('--allow-unchecked', 'exit with 0 even if a dependency or file could not be read')
    .action((version: string, flags: SbomFlags) =>
      run(async (session) => (await import('./sbom.ts')).sbom(version, flags, session)),
    )
}
