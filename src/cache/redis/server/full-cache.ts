import type { Command } from '../command.ts'
import { textOf } from '../protocol/number.ts'
import type { Client } from './client.ts'

/** Why a command cannot run now: its cache gives no entries up, and has no room for more. */
export function refusalWhileFull(client: Client, command: Command): string | undefined {
  if (command.isWrite !== true || client.cache.settings.eviction !== 'none') return undefined
  if (!client.cache.engine.isFull || FREEING.has(textOf(client.arg(0)).toLowerCase())) {
    return undefined
  }
  return `OOM the cache '${client.cache.name}' is full, and eviction is disabled`
}

/** Commands that need no more memory, or next to none. */
const FREEING = new Set([
  'del',
  'unlink',
  'getdel',
  'flushdb',
  'flushall',
  'move',
  'rename',
  'renamenx',
  'expire',
  'pexpire',
  'expireat',
  'pexpireat',
  'persist',
  'getex',
  'lpop',
  'rpop',
  'blpop',
  'brpop',
  'lmpop',
  'blmpop',
  'lrem',
  'ltrim',
  'hdel',
  'srem',
  'spop',
  'zrem',
  'zremrangebyrank',
  'zremrangebyscore',
  'zremrangebylex',
  'zpopmin',
  'zpopmax',
  'zmpop',
  'bzpopmin',
  'bzpopmax',
  'bzmpop',
  'xdel',
  'xtrim',
  'xack',
  'aether.claim',
])
