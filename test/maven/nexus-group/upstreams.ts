/** The upstreams of a group: static file servers that can fail. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { basic } from '../../support/fixture/nexus.ts'
import { bytesOf, metadataOf, pathOf, sha1Of } from './content.ts'
import { PROXIES, WRONG_CHECKSUMS } from './steps.ts'

export const PARTNER_ACCOUNT = { name: 'customer', password: 'secret' }

/** What the upstreams have, and which of them fail, after the steps that were applied. */
export class Upstreams {
  readonly #files = new Map()
  readonly #published = new Map(PROXIES.map(({ name }) => [name, []]))
  readonly #states = new Map()

  apply(step): void {
    if (step.kind === 'publish') this.#publish(step)
    if (step.kind === 'fail') this.#states.set(step.upstream, step.state)
    if (step.kind === 'recover') this.#states.clear()
  }

  stateOf(upstream: string): string {
    return this.#states.get(upstream) ?? 'up'
  }

  fileOf(upstream: string, path: string) {
    return this.#files.get(`${upstream}/${path}`)
  }

  versionsOf(upstream: string, artifact: string): string[] {
    const published = this.#published.get(upstream).filter((step) => step.artifact === artifact)
    return published.map(({ version }) => version)
  }

  #publish(step): void {
    const published = this.#published.get(step.upstream)
    published.push(step)
    const put = (path, bytes) => this.#files.set(`${step.upstream}/${path}`, bytes)
    const files = step.build === undefined ? step.files : ['pom', 'jar']
    for (const file of files) put(pathOf(step, file), bytesOf(step, file, step.upstream))
    for (const [path, text] of metadataOf(published)) put(path, text)
  }
}

/** Serves each upstream below `/<name>/`. */
export async function serve(upstreams: Upstreams) {
  const server = createServer((request, response) => {
    const [, name, path, checksum] = /^\/(\w+)\/(.*?)(\.sha1)?$/.exec(request.url)
    const state = upstreams.stateOf(name)
    if (state === 'reset') return request.socket.destroy()
    if (/^\d+$/.test(state)) return response.writeHead(Number(state)).end()
    const { hasCredentials } = PROXIES.find((proxy) => proxy.name === name)
    if (hasCredentials && request.headers.authorization !== basic(PARTNER_ACCOUNT)) {
      return response.writeHead(401, { 'www-authenticate': 'Basic realm="partner"' }).end()
    }
    const file = upstreams.fileOf(name, path)
    if (file === undefined) return response.writeHead(404).end()
    const isWrong = state === WRONG_CHECKSUMS && !path.endsWith('.xml')
    return response.end(checksum ? sha1Of(isWrong ? 'another file' : file) : file)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    urlOf: (name) => `http://127.0.0.1:${server.address().port}/${name}`,
    close() {
      server.close()
      server.closeAllConnections()
    },
  }
}
