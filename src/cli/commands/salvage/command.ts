import type { Command } from 'commander'
import { withoutServer } from '../../input/global-options.ts'
import type { Outcome, Session } from '../../session/session.ts'
import type { SalvageFlags } from './salvage.ts'

/** Adds `aether salvage`. `run` executes a command and prints its result. */
export function defineSalvage(
  program: Command,
  run: (work: (session: Session) => Outcome) => Promise<void>,
): void {
  withoutServer(program.command('salvage <new-directory>'))
    .description(
      'copy what is readable of a stopped single or diverged node, and list what is lost',
    )
    .option('--data <directory>', 'the damaged data directory, which is only read')
    .option('--config <file>', 'the settings of the node, instead of aether.toml')
    .action((to: string, flags: SalvageFlags) =>
      run(async (session) => (await import('./salvage.ts')).salvage(to, flags, session)),
    )
}
