import type { Command } from 'commander'
import { repositoryOption } from '../../input/global-options.ts'
import { numberFlag } from '../../input/number-flag.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import type { SearchFlags } from './search.ts'

type Run = (work: (session: Session) => CommandOutcome) => Promise<void>

/** Adds `aether search`. */
export function defineSearch(program: Command, run: Run): void {
  program
    .command('search [text...]')
    .addOption(repositoryOption())
    .description('find artifacts by keyword, coordinates, SHA-1, SHA-256 or class name')
    .option('--limit <number>', 'maximum number of results (default: 30)', numberFlag(1, 200))
    .option('--reindex', 'rebuild the search index from the stored artifacts')
    .action((words: string[], flags: SearchFlags) =>
      run(async (session) => (await import('./search.ts')).search(words, flags, session)),
    )
}
