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
import { parseJsonDocument } from '../import/catalog.ts'
import type { StoredFiles } from '../import/stored-files.ts'

/**
 * A response from Aether. `status` is 0 if the request failed. `why` is the error message for any
 * status other than 200.
 */
export type OwnResponse = { readonly status: number; readonly body: Buffer; readonly why: string }

/**
 * Whether a path can be requested from a repository without leaking its name to an upstream.
 * - `safe`: the request leaks nothing.
 * - `hosted`: a hosted member serves the path, but the group would also query its upstreams.
 * - `unknown`: no member is known to serve the path, so an upstream could learn the name.
 */
export type Reach = 'safe' | 'hosted' | 'unknown'

/** Request timeout. It is long because one request may wait for several upstreams. */
const TIMEOUT_MS = 120_000

/** Reads from Aether as a build does, without retries. The reads are not counted as downloads. */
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

  /**
   * Sends a GET request. Use `isAnonymous` only for checksums and metadata, which are never counted
   * as downloads.
   */
  async get(url: string, isAnonymous = false): Promise<OwnResponse> {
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
      if (status === 200) return { status, body, why: '' }
      const { detail } = Object(parseJsonDocument(body))
      return { status, body, why: `${detail ?? ''}` }
    } catch (error) {
      return { status: 0, body: Buffer.alloc(0), why: errorMessage(error) }
    }
  }

  /**
   * Determines whether a request would leak the path to an upstream. A hosted artifact is safe
   * because a group does not query its upstreams for it. A cached artifact is safe because the
   * upstream already knows it.
   */
  async reach(repository: string, path: string): Promise<Reach> {
    const stores = leafRepositories(this.#repositories, repository)
    const isProxy = (store: string) =>
      this.#repositories.some(({ name, type }) => name === store && type === 'proxy')
    if (!stores.some(isProxy)) return 'safe'
    const parsed = parseLayout(path)
    const layout = parsed.kind === 'checksum' ? parsed.target : parsed
    if (layout.kind === 'other')
      return (await this.#isStored(stores, layout.path)) ? 'safe' : 'unknown'
    const found = await this.#stored.findRepositoriesWith(layout.artifactDirectory, stores)
    if (!found.ok) return 'unknown'
    const holders = found.value
    if (holders.some(isProxy)) return 'safe'
    if (holders.length === 0) return 'unknown'
    if (layout.kind === 'artifact' && (await this.#isStored(holders, layout.path))) return 'safe'
    return this.#reachByMetadata(holders, layout.artifactDirectory, layout.path)
  }

  /**
   * Determines the reach from the hosted repositories' metadata. A directory counts as a hosted
   * artifact only if its metadata lists versions.
   */
  async #reachByMetadata(
    hosted: readonly string[],
    directory: string,
    path: string,
  ): Promise<Reach> {
    const metadataPath = `${directory}/maven-metadata.xml`
    let reach: Reach = 'unknown'
    for (const name of hosted) {
      const { status, body } = await this.get(this.server.urlOf(name, metadataPath))
      const metadata = status === 200 ? parseMetadataHint(body) : undefined
      if (!metadata?.ok) continue
      if (metadata.value.versions.length > 0) return 'safe'
      if (path === metadataPath) reach = 'hosted'
    }
    return reach
  }

  async #isStored(stores: readonly string[], path: string): Promise<boolean> {
    const lookups = await Promise.all(
      stores.map((repository) => this.#stored.find({ repository, path })),
    )
    return lookups.some((lookup) => lookup.ok && lookup.value.sha1 !== undefined)
  }
}
