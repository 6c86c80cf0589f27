import type { Command } from '../command.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import type { Client } from './client.ts'

/** Returns an OOM error if the command may need memory, and the cache is full and never evicts. */
export function refusalWhileFull(client: Client, command: Command): string | undefined {
  if (command.isWrite !== true || client.cache.settings.eviction !== 'none') return undefined
  if (!client.cache.engine.isFull) return undefined
  const name = decodeLatin1(client.arg(0)).toLowerCase()
  if (ALLOWED_WHEN_FULL.has(name)) return undefined
  return `OOM the cache '${client.cache.name}' is full, and eviction is disabled: delete entries, or raise its limits or memory in [caching]`
}

/** Write commands that a full cache allows, because they need little or no additional memory. */
const ALLOWED_WHEN_FULL = new Set([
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
