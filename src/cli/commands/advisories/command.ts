import { type Command, Option } from 'commander'
import { REFUSABLE } from '../../../api-types/repository-settings.ts'
import { repositoryOption } from '../../input/global-options.ts'
import { numberFlag } from '../../input/number-flag.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { DismissFlags } from './dismissals.ts'
import type { ExemptFlags } from './exemptions.ts'
import type { CheckFlags, ListFlags } from './findings.ts'
import type { UpdateFlags } from './update.ts'

type Run = (work: (session: Session) => CommandOutcome) => Promise<void>

/** Adds `aether advisories …`. */
export function defineAdvisories(program: Command, run: Run): void {
  const advisories = program
    .command('advisories')
    .description('load vulnerability and malware advisories, and find affected artifacts')
  const updates = () => import('./update.ts')
  advisories
    .command('update [url-or-file]')
    .description(
      "replace the advisories with an OSV export (default: the last URL used, or OSV's URL)",
    )
    .option('--daily', 'also schedule a daily download on the nodes')
    .option('--no-daily', 'disable the daily download; to also update now, specify a URL or file')
    .option('--force', 'update even if the number of advisories would drop by more than half')
    .action((source: string | undefined, flags: UpdateFlags) =>
      run(async (session) => (await updates()).update(source, flags, session)),
    )
  advisories
    .command('status')
    .description("show the loaded advisories' status, age and source")
    .action(() => run(async (session) => (await updates()).status(session)))
  defineFindings(advisories, run)
  defineDismissals(advisories, run)
  defineExemptions(advisories, run)
}

function defineFindings(advisories: Command, run: Run): void {
  const findings = () => import('./findings.ts')
  advisories
    .command('list')
    .addOption(repositoryOption())
    .description(
      'list findings and fixes for running applications and latest releases, most severe first',
    )
    .option('--running', 'only in running applications')
    .addOption(
      new Option('--all', 'include older versions (default with --json)').conflicts('running'),
    )
    .addOption(
      new Option('--latest', 'omit older versions (default without --json)').conflicts([
        'all',
        'running',
      ]),
    )
    .option('--limit <number>', 'maximum number of results (default: 100)', numberFlag(1, 10_000))
    .action((flags: ListFlags) => run(async (session) => (await findings()).list(flags, session)))
  advisories
    .command('gaps')
    .addOption(repositoryOption())
    .description('list hosted versions that could not be fully analysed, worst first')
    .option('--limit <number>', 'maximum number of results (default: 100)', numberFlag(1, 10_000))
    .action(({ limit }: ListFlags) =>
      run(async (session) => (await import('./gaps.ts')).gaps(limit, session)),
    )
  advisories
    .command('check <g:a:v-or-jar>')
    .addOption(repositoryOption())
    .description('show findings for a stored version or local archive, including its dependencies')
    .addOption(
      new Option(
        '--fail-on <severity>',
        'exit with 1 if an open finding has this severity or higher, or if a dependency or file could not be read',
      ).choices(REFUSABLE),
    )
    .addOption(
      new Option(
        '--allow-unchecked',
        'with --fail-on, accept dependencies and files that could not be read',
      ).conflicts('strict'),
    )
    .option(
      '--strict',
      'treat more results as failures (exit code 1): probable findings, which match only by file name, ' +
        'and anything that could not be checked',
    )
    .option(
      '--as <g:a:v>',
      'when checking a local file, apply the dismissals recorded for these coordinates',
    )
    .action((target: string, flags: CheckFlags) =>
      run(async (session) => (await findings()).check(target, flags, session)),
    )
}

function defineDismissals(advisories: Command, run: Run): void {
  const dismissals = () => import('./dismissals.ts')
  advisories
    .command('dismiss <advisory>')
    .description('temporarily stop reporting and enforcing an advisory for an artifact')
    .requiredOption(
      '--for <g:a[:v]>',
      'coordinates of the affected library, or of your artifact that uses the library',
    )
    .requiredOption('--reason <text>', 'reason to record in the audit log and the VEX document')
    .requiredOption(
      '--until <time>',
      'expiry: a duration such as 90d, or the last day as YYYY-MM-DD',
    )
    .option(
      '--justification <name>',
      'OpenVEX justification, such as vulnerable_code_not_in_execute_path',
    )
    .action((advisory: string, flags: DismissFlags) =>
      run(async (session) => (await dismissals()).dismiss(advisory, flags, session)),
    )
  advisories
    .command('undismiss <advisory>')
    .description('revoke a dismissal')
    .requiredOption('--for <g:a[:v]>', 'the artifact for which the advisory was dismissed')
    .action((advisory: string, flags: Pick<DismissFlags, 'for'>) =>
      run(async (session) => (await dismissals()).undismiss(advisory, flags.for, session)),
    )
  advisories
    .command('dismissals')
    .description('list dismissals')
    .action(() => run(async (session) => (await dismissals()).list(session)))
  advisories
    .command('vex')
    .description('print active dismissals as an OpenVEX document')
    .option('--author <name>', 'document author (default: your name on the server)')
    .action(({ author }: { author?: string }) =>
      run(async (session) => (await dismissals()).vex(author, session)),
    )
}

function defineExemptions(advisories: Command, run: Run): void {
  const exemptions = () => import('./exemptions.ts')
  advisories
    .command('exempt [g:a:v...]')
    .description(
      'temporarily allow versions that a proxy would reject because of an advisory; ' +
        'findings are still reported',
    )
    .option('--in-use <proxy>', 'select the versions that this proxy recently served to builds')
    .addOption(
      new Option(
        '--severity <severity>',
        'with --in-use: select only versions that would be rejected at this severity (default: critical)',
      ).choices(REFUSABLE.filter((it) => it !== 'malicious')),
    )
    .requiredOption('--reason <text>', 'reason to record in the audit log')
    .requiredOption(
      '--until <time>',
      'expiry: a duration such as 90d, or the last day as YYYY-MM-DD',
    )
    .action((components: string[], flags: ExemptFlags) =>
      run(async (session) => (await exemptions()).exempt(components, flags, session)),
    )
  advisories
    .command('unexempt <g:a:v>')
    .description('revoke an exemption')
    .action((component: string) =>
      run(async (session) => (await exemptions()).unexempt(component, session)),
    )
  advisories
    .command('exemptions')
    .description('list exemptions')
    .action(() => run(async (session) => (await exemptions()).list(session)))
}
