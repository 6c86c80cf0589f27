/** The way from the server outside to the one in the closed network. */
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { READS } from './reads.ts'
import type { Server } from './server.ts'
import type { World } from './world.ts'

export const BUNDLES = {
  async record(server: Server, step) {
    const { name, token } = await server.api('POST', 'mirror/recordings', { site: 'inside' })
    server.tokens.recording = token
    const answer = await READS.download(server, {
      ...step,
      repository: 'public',
      by: 'recording',
      via: 'GET',
    })
    await server.api('DELETE', `mirror/recordings/${name}`)
    return answer
  },

  async carryBundle(outside: Server, _step, world: World) {
    const parts = await exportParts(outside)
    world.bundles.push(parts)
    const { exitCode, stderr } = await importParts(await world.server('inside'), parts)
    if (exitCode !== 0) outside.lastRefusal = stderr
    return { exitCode }
  },

  async importOlderBundle(inside: Server, _step, world: World) {
    await importParts(inside, world.bundles.at(-2) ?? [])
  },
}

async function exportParts(outside: Server): Promise<string[]> {
  const { sites } = await outside.api('GET', 'mirror/sites')
  if (sites.length === 0) return []
  const { parts } = await outside.admin.json(
    'mirror',
    'export',
    '--for',
    'inside',
    '-o',
    temporaryDirectory(),
  )
  return parts.map(({ path }) => path)
}

async function importParts(inside: Server, parts: string[]) {
  if (parts.length === 0) return { exitCode: 0 }
  return inside.admin.run('mirror', 'import', '--allow-untrusted', ...parts)
}
