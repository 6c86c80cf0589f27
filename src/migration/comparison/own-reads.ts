import got from 'got'
import { leafRepositories } from '../../api-types/group-members.ts'
import { UNCOUNTED_HEADER } from '../../api-types/import.ts'
import { listRepositories, type Repository } from '../../api-types/repositories.ts'
import { ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import { callRepository } from '../../client/api.ts'
import type { Failure } from '../../client/failure.ts'
import type { Server } from '../../client/server.ts'
import { parseLayout, parseMetadataHint } from '../../maven/index.ts'
import { jsonIn } from '../import/catalog.ts'
import type { StoredFiles } from '../import/stored-files.ts'

/** `status` is 0 without an answer. `why` is the server's sentence for any other than 200. */
export type OwnAnswer = { readonly status: number; readonly body: Buffer; readonly why: string }

/**
 * Whether a repository can be asked for a path. `unknown`: no member has the name, so an upstream
 * would learn it. `hosted`: a hosted member serves it, but its group would ask upstreams too.
 */
export type Reach = 'safe' | 'hosted' | 'unknown'

/** A request may wait for several upstreams. */
const TIMEOUT_MS = 120_000

/** Reads this server as builds do: once, without retries. Nothing counts as a use. */
export class OwnReads {
  readonly server: Server
  readonly #stored: StoredFiles
  readonly #repositories: readonly Repository[]

  private constructor(server: Server, stored: StoredFiles, repositories: readonly Repository[]) {
    this.server = server
    this.#stored = stored
    this.#repositories = repositories
  }

  static async open(server: Server, stored: StoredFiles): Promise<Result<OwnReads, Failure>> {
    const listed = await callRepository(server, listRepositories, {})
    return listed.ok ? ok(new OwnReads(server, stored, listed.value.repositories)) : listed
  }

  has(repository: string): boolean {
    return this.#repositories.some(({ name }) => name === repository)
  }

  /** Ask anonymously only for checksums and metadata: those are never counted. */
  async get(url: string, isAnonymous = false): Promise<OwnAnswer> {
    const { authorization, ...headers } = this.server.headers
    try {
      const { statusCode: status, rawBody } = await got(url, {
        headers: isAnonymous ? headers : { ...headers, authorization, [UNCOUNTED_HEADER]: 'true' },
        hooks: { beforeRequest: [this.server.transport.assignAgents] },
        throwHttpErrors: false,
        followRedirect: false,
        retry: { limit: 0 },
        timeout: { request: TIMEOUT_MS },
      })
      const body = Buffer.from(rawBody)
      return { status, body, why: status === 200 ? '' : `${Object(jsonIn(body)).detail ?? ''}` }
    } catch (error) {
      return { status: 0, body: Buffer.alloc(0), why: errorMessage(error) }
    }
  }

  /** What a hosted repository has is claimed, and what a proxy has is known to its upstream. */
  async reach(repository: string, path: string): Promise<Reach> {
    const stores = leafRepositories(this.#repositories, repository)
    const isProxy = (store: string) =>
      this.#repositories.some(({ name, type }) => name === store && type === 'proxy')
    if (!stores.some(isProxy)) return 'safe'
    const parsed = parseLayout(path)
    const layout = parsed.kind === 'checksum' ? parsed.target : parsed
    if (layout.kind === 'other')
      return (await this.#isStored(stores, layout.path)) ? 'safe' : 'unknown'
    const holders = await this.#stored.holdersOf(layout.artifactDirectory, stores)
    if (holders.some(isProxy)) return 'safe'
    if (holders.length === 0) return 'unknown'
    if (layout.kind === 'artifact' && (await this.#isStored(holders, layout.path))) return 'safe'
    return this.#reachByMetadata(holders, layout.artifactDirectory, layout.path)
  }

  /** A hosted directory is that of an artifact only if it lists versions. */
  async #reachByMetadata(
    hosted: readonly string[],
    directory: string,
    path: string,
  ): Promise<Reach> {
    const listPath = `${directory}/maven-metadata.xml`
    let reach: Reach = 'unknown'
    for (const name of hosted) {
      const { status, body } = await this.get(this.server.urlOf(name, listPath))
      const metadata = status === 200 ? parseMetadataHint(body) : undefined
      if (metadata?.ok && metadata.value.versions.length > 0) return 'safe'
      if (metadata?.ok && path === listPath) reach = 'hosted'
    }
    return reach
  }

  async #isStored(stores: readonly string[], path: string): Promise<boolean> {
    const found = await Promise.all(
      stores.map((repository) => this.#stored.find({ repository, path })),
    )
    return found.some((each) => each.ok && each.value.sha1 !== undefined)
  }
}
