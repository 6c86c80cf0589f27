import type { Command } from 'commander'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Adds `aether verify`. `run` executes a command and prints its result. */
export function defineVerify(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  program
    .command('verify')
    .description('read, verify and repair all stored data on all nodes (administrators only)')
    .action(() => run(async (session) => (await import('./verify.ts')).verify(session)))
}
