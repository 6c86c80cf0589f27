/** The requests of builds and scripts. A list that is refused counts as an empty one. */
import { hash } from 'node:crypto'
import { addressOf, buildWith } from '../universe.ts'
import type { Server } from './server.ts'

export const READS = {
  /** `via` is GET, HEAD, or the name of a checksum. */
  async download(server: Server, { by, via, ...place }) {
    const path = `/repository/${addressOf(place)}`
    if (via !== 'GET' && via !== 'HEAD') {
      const { ok, status, bytes } = await server.send(by, 'GET', `${path}.${via}`)
      return ok ? buildWith(place, via, String(bytes)) : status
    }
    const { ok, status, bytes, headers } = await server.send(by, via, path)
    const sha1 = via === 'GET' ? hash('sha1', bytes) : headers.get('x-checksum-sha1')
    return ok ? buildWith(place, 'sha1', sha1) : status
  },

  async versions(server: Server, step) {
    const { bytes } = await server.send(
      step.by,
      'GET',
      `/repository/${addressOf(step)}/maven-metadata.xml`,
    )
    const path = `${SEARCH}/download?${queryOf(step)}&maven.extension=jar&sort=version`
    const { headers } = await server.send(step.by, 'GET', path)
    return {
      versions: matches(bytes, /<version>(.*?)</g),
      latest: matches(bytes, /<latest>(.*?)</g)[0],
      release: matches(bytes, /<release>(.*?)</g)[0],
      newestJar: headers.get('location')?.split('/').at(-2),
    }
  },

  async listing(server: Server, step) {
    const { bytes } = await server.send(step.by, 'GET', `/repository/${addressOf(step)}/`)
    return matches(bytes, /href="[^"]*\.(jar|pom)"/g).sort()
  },

  async search(server: Server, step) {
    const { json } = await server.send(step.by, 'GET', `${SEARCH}?${queryOf(step)}`)
    return (json.items ?? []).map(({ repository, path }) => `${repository}/${path}`).sort()
  },
}

const SEARCH = '/service/rest/v1/search/assets'

function queryOf({ repository, artifact }): URLSearchParams {
  const [group, name] = artifact.split(':')
  return new URLSearchParams({ repository, group, name })
}

function matches(bytes: Buffer, pattern: RegExp): string[] {
  return [...String(bytes).matchAll(pattern)].map(([, text]) => text)
}
