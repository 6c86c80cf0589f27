import type { Command } from 'commander'
import { repositoryOption } from '../../input/global-options.ts'
import { numberFlag } from '../../input/number-flag.ts'
import { parseTime } from '../../input/time-flag.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { AuditFlags } from './audit.ts'

/** Limit on `--count`, since all entries are held in memory to format the table. */
const COUNT_MAX = 100_000

/** Adds `aether audit`. `run` executes a command against a server. */
export function defineAudit(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  program
    .command('audit')
    .addOption(repositoryOption('only changes to this repository or its contents'))
    .description('show the audit log: who changed what, and from where')
    .option('-n, --count <number>', 'number of entries', numberFlag(1, COUNT_MAX), 50)
    .option('--by <name>', 'only changes by this token or user')
    .option('--action <verb>', 'only this action, such as deploy or delete')
    .option(
      '--subject <text>',
      'only changes to items whose name contains this text, such as com.acme:app',
    )
    .option('--since <time>', 'start time: an age such as 7d, or a date or time in UTC', parseTime)
    .option('--until <time>', 'end time, in the same format as --since', parseTime)
    .action((flags: AuditFlags) =>
      run(async (session) => (await import('./audit.ts')).audit(flags, session)),
    )
}
