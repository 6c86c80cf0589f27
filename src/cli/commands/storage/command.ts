import type { Command } from 'commander'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Adds `aether storage`. `run` executes a command and prints its result. */
export function defineStorage(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  program
    .command('storage')
    .description(
      'show what takes the space, when disks will be full, and the object store; exits with 1 on a failure',
    )
    .action(() => run(async (session) => (await import('./status.ts')).status(session)))
}
