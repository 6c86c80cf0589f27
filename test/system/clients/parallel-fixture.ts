import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { startCompany } from '../../node/access/fixture.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { Maven, missingMaven } from './maven.ts'

export const isSkipped =
  missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

export const AETHER = `${process.execPath} ${join(import.meta.dirname, '../../../bin/aether.mjs')}`

export const maven = new Maven(temporaryDirectory(), '')

/** Downloads a Maven release, and returns the path of its `mvn`. */
export async function installMaven(version: string): Promise<string> {
  return (await maven.fetchMaven(version)).program
}

export async function startEmptyProxy() {
  const upstream = await Upstream.start()
  const { server, admin } = await startCompany()
  onTestFinished(() => Promise.all([server.stop(), upstream.close()]))
  await admin.ok(`repo add central --url ${upstream.url}`)
  // Adding a proxy tests its connection.
  upstream.requests.length = 0
  return { upstream, admin }
}

/** Lists the upstream requests for files that Maven's log does not show, except guesses. */
export function unrequestedFiles(upstream: Upstream, log: string): string[] {
  const downloads = log.matchAll(/Downloading from \S+ \S+\/repository\/public\/(\S+)/g)
  const requested = new Set(downloads.map(([, path]) => path))
  const fetched = upstream.requests
    .filter(({ headers }) => !headers['aether-guess'])
    .map(({ path }) => path.replace(/\.sha1$/, ''))
  return fetched.filter((path) => !requested.has(path))
}
