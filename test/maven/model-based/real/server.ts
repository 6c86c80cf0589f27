import { readFileSync, writeFileSync } from 'node:fs'
import { Admin } from '../../../backup/fixture.ts'
import { removeInBackground } from '../../../support/fixture/cleanup.ts'
import { ClusterFixture } from '../../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { FAST_QUIET } from '../../fast-quiet.ts'

/** One real node or a cluster, whose nodes take turns to be asked. */
export class Server {
  readonly tokens: Record<string, string> = {}
  /** The latest stage of each name that steps use. */
  readonly stages = new Map<string, { id: string; path: string }>()
  /** The server's own words, for the report of a failure. */
  lastRefusal: string | undefined
  readonly #home = temporaryDirectory()
  readonly #nodeCount: number
  #directory: string
  #cluster: ClusterFixture
  #privateGroups: string[] = []
  #turn = 0

  constructor(nodeCount: number) {
    this.#nodeCount = nodeCount
  }

  async start(): Promise<void> {
    this.tokens.admin = await this.#startEmpty()
  }

  /** The command line. */
  get admin(): Admin {
    return new Admin(this.#origin, this.tokens.admin, this.#home)
  }

  turnToNextNode(): void {
    this.#turn++
  }

  async send(by: string, method: string, path: string, body?, more = {}) {
    // The header of a proxy takes the rights of loopback away.
    const credentials =
      by === 'anonymous'
        ? { 'X-Forwarded-For': '127.0.0.1' }
        : { Authorization: `Bearer ${this.tokens[by]}` }
    const response = await fetch(this.#origin + path, {
      method,
      body,
      headers: { ...credentials, ...more },
      redirect: 'manual',
    })
    const { ok, status, headers } = response
    const bytes = Buffer.from(await response.arrayBuffer())
    const json =
      bytes.length > 0 && headers.get('content-type')?.includes('json')
        ? JSON.parse(String(bytes))
        : {}
    if (status >= 400) this.lastRefusal = `${status} ${json.detail ?? ''}`
    if (status >= 500 && status !== 507) throw new Error(`${method} ${path}: ${this.lastRefusal}`)
    return { ok, status, headers, bytes, json }
  }

  /** Calls an admin method of the repository. */
  call(by: string, method: string, input = {}) {
    return this.send(by, 'POST', `/api/v1/services/artifact-repo/${method}`, JSON.stringify(input))
  }

  /** The JSON of an administrator's request that has to succeed. */
  async api(method: string, path: string, input?) {
    const { ok, json } = await this.send('admin', method, `/api/v1/${path}`, JSON.stringify(input))
    if (!ok) throw new Error(`${method} ${path}: ${this.lastRefusal}`)
    return json
  }

  async restart(how: 'stop' | 'kill', privateGroups = this.#privateGroups): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node[how]()))
    this.#privateGroups = privateGroups
    await this.#launch()
  }

  /** Goes on with new nodes, which have only what the backup had. */
  async backUpAndRestore(): Promise<void> {
    const backup = temporaryDirectory()
    await this.admin.untilBackupsWork()
    await this.admin.json('backup', 'create', backup)
    await this.close()
    const token = await this.#startEmpty()
    const newAdmin = new Admin(this.#origin, token, this.#home)
    await newAdmin.untilBackupsWork()
    await newAdmin.json('backup', 'restore', backup)
    // Otherwise the stages of the backup keep their share of the quota for some minutes.
    await newAdmin.json('stage', 'list')
  }

  async close(): Promise<void> {
    await this.#cluster.close()
    removeInBackground(this.#directory)
  }

  get #nodes() {
    return [...this.#cluster.nodes.values()]
  }

  get #origin(): string {
    return this.#nodes[this.#turn % this.#nodeCount].origin
  }

  /** Resolves with the administrator's token. */
  async #startEmpty(): Promise<string> {
    const ids = Array.from({ length: this.#nodeCount }, (_, at) => `n${at + 1}`)
    this.#directory = temporaryDirectory()
    this.#cluster = await ClusterFixture.found(ids, {
      directory: this.#directory,
      nodeFlags: () => [FAST_QUIET],
    })
    if (this.#nodeCount === 1) this.#nodes[0].runAlone()
    await this.#launch()
    await this.#cluster.authorize()
    return this.#cluster.credentials.Authorization.replace('Bearer ', '')
  }

  async #launch(): Promise<void> {
    for (const node of this.#nodes) {
      const rest = readFileSync(node.config, 'utf8').replace(/^private_groups.*\n/, '')
      writeFileSync(node.config, `private_groups = ${JSON.stringify(this.#privateGroups)}\n${rest}`)
      node.launch()
    }
    await Promise.all(this.#nodes.map((node) => node.ready()))
  }
}
