import { hash } from 'node:crypto'
import { Upstream } from '../../../support/fixture/upstream.ts'
import {
  AMPLE_QUOTA_BYTES,
  ARTIFACTS,
  bytesOf,
  HOSTED,
  metadataOf,
  PROXY,
  pathOf,
  placesIn,
  RELEASES,
  TOKENS,
} from '../universe.ts'
import { Server } from './server.ts'

/** The real things of one sequence: an upstream, a server outside, and one in a closed network. */
export class World {
  readonly upstream: Upstream
  readonly servers = new Map<string, Server>()
  /** The paths of the parts of each bundle. */
  readonly bundles: string[][] = []
  readonly #nodeCount: number

  private constructor(upstream: Upstream, nodeCount: number) {
    this.upstream = upstream
    this.#nodeCount = nodeCount
  }

  static async start(nodeCount: number): Promise<World> {
    const upstream = await Upstream.start()
    const publish = (path, body) => {
      upstream.answer(path, { body })
      upstream.answer(`${path}.sha1`, { body: hash('sha1', body) })
    }
    for (const place of placesIn(PROXY))
      publish(pathOf(place), bytesOf({ ...place, build: 'upstream' }))
    for (const artifact of ARTIFACTS)
      publish(`${pathOf({ artifact })}/maven-metadata.xml`, metadataOf(artifact, RELEASES))
    return new World(upstream, nodeCount)
  }

  /** A server starts when a step first needs it, with what a new `Site` of the model has. */
  async server(site: string): Promise<Server> {
    if (this.servers.has(site)) return this.servers.get(site)
    const server = new Server(site === 'outside' ? this.#nodeCount : 1)
    this.servers.set(site, server)
    await server.start()
    const add = (repository) => server.api('POST', 'repositories', repository)
    await add({ name: 'staging', type: 'hosted' })
    await add({ name: PROXY, url: this.upstream.url, offline: site === 'inside' })
    await add({ name: 'team', type: 'group', members: ['staging', PROXY] })
    for (const name of HOSTED)
      await server.api('PATCH', `repositories/${name}`, { quota: AMPLE_QUOTA_BYTES })
    for (const name of Object.keys(TOKENS)) await createToken(server, name)
    await replaceToken(server, 'ci')
    return server
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.servers.values()) await server.close()
    await this.upstream.close()
  }
}

export async function replaceToken(server: Server, name: string): Promise<void> {
  await server.api('DELETE', `tokens/${name}`)
  server.tokens.revoked = server.tokens[name]
  await createToken(server, name)
}

async function createToken(server: Server, name: string): Promise<void> {
  const { token } = await server.api('POST', 'tokens', { name, ...TOKENS[name] })
  server.tokens[name] = token
}
