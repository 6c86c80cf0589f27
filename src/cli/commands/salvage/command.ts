import type { Command } from 'commander'
import { withoutServer } from '../../input/global-options.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { SalvageFlags } from './salvage.ts'

/** Adds `aether salvage`. `run` executes a command and prints its result. */
export function defineSalvage(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  withoutServer(program.command('salvage <new-directory>'))
    .description(
      'copy the readable data of a stopped node to a new directory, and list what is lost; use on a standalone node, or on a member whose data has diverged from the other members',
    )
    .option('--data <directory>', 'damaged data directory; it is not modified')
    .option('--config <file>', 'node settings file (default: aether.toml)')
    .action((to: string, flags: SalvageFlags) =>
      run(async (session) => (await import('./salvage.ts')).salvage(to, flags, session)),
    )
}
