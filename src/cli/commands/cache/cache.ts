import type { Command } from 'commander'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Adds `aether cache …`. `run` executes the commands that call a server. */
export function defineCache(
  program: Command,
  run: (work: (session: Session) => CommandOutcome) => Promise<void>,
): void {
  const cache = program.command('cache').description('manage caches (administrators only)')
  cache
    .command('list')
    .description('list caches')
    .action(() => run(async (session) => (await admin()).cacheList(session)))
  cache
    .command('stats <name>')
    .alias('show')
    .description('show usage statistics for a cache (example names: prices, shop/prices)')
    .action((name: string) => run(async (session) => (await admin()).cacheStats(name, session)))
  cache
    .command('clear <name>')
    .description('remove all entries of a cache')
    .action((name: string) => run(async (session) => (await admin()).cacheClear(name, session)))
}

function admin(): Promise<typeof import('./cache-admin.ts')> {
  return import('./cache-admin.ts')
}
