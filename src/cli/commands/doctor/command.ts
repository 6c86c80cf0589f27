import type { Command } from 'commander'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Adds `aether status` and `doctor`. `run` executes a command and prints its result. */
export function defineDoctor(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  program
    .command('status')
    .description(
      'show the server, your identity, and what needs attention; exits with 1 on a problem',
    )
    .action(() => run(async (session) => (await import('./status.ts')).status(session)))
  program
    .command('doctor')
    .description('check a server against the production checklist; exits with 1 on a problem')
    .option(
      '--bundle [file]',
      'also write a support bundle with status, settings and recent logs, but no secrets',
    )
    .action(({ bundle }: { bundle?: string | true }) =>
      run(async (session) => (await import('./doctor.ts')).doctor(bundle, session)),
    )
}
