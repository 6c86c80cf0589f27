import { pino } from 'pino'
import { readConfig } from '../../src/node/config/config.ts'
import { openNode } from '../../src/node/node.ts'
import { Actor } from '../node/access/fixture.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

/** Opens a node in this process, and returns it with its administrator. */
export async function openTeamNode({
  data = temporaryDirectory(),
  env = { AETHER_TRUST_RELEASE_TOKENS: 'true' },
} = {}) {
  const config = readConfig({ data, port: 0, host: '127.0.0.1' }, env).value
  const node = await openNode({ config, logger: pino({ level: 'silent' }) })
  const { freshToken } = await node.ready
  return { data, admin: new Actor(node.url, freshToken), close: () => node.close(true) }
}
