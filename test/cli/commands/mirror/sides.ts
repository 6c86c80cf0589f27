import { hash } from 'node:crypto'
import { Client } from '../../../maven/protocol/client.ts'
import { type Server, startServer, temporaryDirectory } from '../../../support/fixture/server.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { aether, pomOf, type RunOptions } from '../../fixture.ts'

/** A server with its command line. */
export class Side {
  readonly server: Server
  readonly client: Client

  private constructor(server: Server) {
    this.server = server
    this.client = new Client(server)
  }

  static async start(): Promise<Side> {
    return new Side(await startServer())
  }

  run(args: readonly string[], options: RunOptions = {}) {
    const own = { AETHER_SERVER: this.server.url, AETHER_TOKEN: `${this.server.token}` }
    return aether(args, { ...options, env: { ...options.env, ...own } })
  }

  /** The JSON of a command that has to succeed. */
  async json(...args: readonly string[]) {
    const { exitCode, stdout, stderr } = await this.run(['--json', ...args])
    if (exitCode !== 0) throw new Error(`${args.join(' ')}: ${stderr}`)
    return JSON.parse(stdout)
  }

  /** Asks `public` for these paths as one recorded build; resolves with the statuses. */
  async record(site: string, ...paths: readonly string[]): Promise<readonly number[]> {
    const begun = await this.client.send('POST', '/api/v1/mirror/recordings', {
      headers: { Authorization: `Bearer ${this.server.token}` },
      body: JSON.stringify({ site }),
    })
    const { token } = JSON.parse(begun.body.toString())
    const build = new Client(this.server, { Authorization: `Bearer ${token}` })
    const statuses = []
    for (const path of paths) statuses.push((await build.get(`public/${path}`)).status)
    build.close()
    return statuses
  }

  /** Writes what the site lacks; resolves with the paths of the parts. */
  async export(site: string): Promise<readonly string[]> {
    const { parts } = await this.json('mirror', 'export', '--for', site, '-o', temporaryDirectory())
    return parts.map(({ path }: { path: string }) => path)
  }

  import(parts: readonly string[]) {
    return this.json('mirror', 'import', '--allow-untrusted', ...parts)
  }

  /** What a build gets from `public`, or the status when that is no 200. */
  async get(path: string, repository = 'public'): Promise<string | number> {
    const { status, body } = await this.client.get(`${repository}/${path}`)
    return status === 200 ? body.toString() : status
  }

  /** The versions that `public` lists for the artifact in this directory. */
  async versions(directory: string): Promise<readonly string[]> {
    const metadata = String(await this.get(`${directory}/maven-metadata.xml`))
    return [...metadata.matchAll(/<version>(.*?)</g)].map(([, version = '']) => version)
  }

  async stop(): Promise<void> {
    this.client.close()
    await this.server.stop()
  }
}

/** An upstream that publishes files with their checksums. */
export class Publisher {
  readonly upstream: Upstream

  private constructor(upstream: Upstream) {
    this.upstream = upstream
  }

  static async start(): Promise<Publisher> {
    return new Publisher(await Upstream.start())
  }

  file(path: string, body: string | Buffer): string {
    this.upstream.answer(path, { body })
    this.upstream.answer(`${path}.sha1`, { body: hash('sha1', body) })
    return path
  }

  /** Publishes `group:name:version`, with `more` in its POM; returns the paths of its files. */
  artifact(coordinates: string, more = ''): { pom: string; jar: string } {
    const [group = '', name = '', version = ''] = coordinates.split(':')
    const stem = `${group.replaceAll('.', '/')}/${name}/${version}/${name}-${version}`
    const pom = pomOf(group, name, version).replace('</project>', `${more}$&`)
    return { pom: this.file(`${stem}.pom`, pom), jar: this.file(`${stem}.jar`, coordinates) }
  }

  /** Publishes the metadata of the artifact in this directory; returns its path. */
  listing(directory: string, ...versions: readonly string[]): string {
    return this.file(`${directory}/maven-metadata.xml`, metadataOf(versions))
  }
}

export function metadataOf(versions: readonly string[]): string {
  const listed = versions.map((version) => `<version>${version}</version>`).join('')
  return `<metadata><versioning><versions>${listed}</versions></versioning></metadata>`
}
