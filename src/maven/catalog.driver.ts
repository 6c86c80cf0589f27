/** Connects what developers look things up with: search, browsing, details, Javadoc, badges. */

import { randomBytes } from 'node:crypto'
import { setImmediate, setTimeout } from 'node:timers/promises'
import * as api from '../api-types/catalog.ts'
import type { SearchResult } from '../api-types/repositories.ts'
import type { Jobs } from '../base/jobs.ts'
import { ok, type Result } from '../base/result.ts'
import {
  type AdminMethod,
  createPrincipal,
  defineAdminMethod,
  type Exchange,
  type HttpHandler,
  type InlineContext,
  type Principal,
} from '../slice/index.ts'
import { ContentsService } from './advisories/contents/contents-service.ts'
import { inflate } from './advisories/contents/inflate.driver.ts'
import { Inventories } from './advisories/contents/inventories.ts'
import { sendBadge } from './http/badge.http.ts'
import type { NexusSearchParts } from './http/component-search.http.ts'
import { JarContentsHttp } from './http/jar-contents.http.ts'
import { refuse } from './http/problem.http.ts'
import type { Refusal } from './model/refusal.ts'
import { type Scope, scopeOf } from './policy/access/scope.ts'
import type { Blocks } from './policy/blocks/blocks.ts'
import { JarReader } from './read/jar/stored-jar.ts'
import { Tickets } from './read/jar/tickets.ts'
import type { Reader } from './read/reader.ts'
import type { Repositories } from './repositories/repository.ts'
import { Catalog } from './search/catalog.ts'
import {
  type DetailsParts,
  describeArtifact,
  describeVersion,
  findVersion,
} from './search/details/artifact-details.ts'
import { browse } from './search/details/browse.ts'
import { listDependents } from './search/details/dependents.ts'
import { describePom } from './search/details/pom-details.ts'
import { SEARCH_SPACE } from './search/index-store.ts'
import { type SearchParts, search } from './search/search.ts'
import { SearchIndex } from './search/search-index.ts'
import type { ArtifactStore } from './store/store.ts'
import type { Tree } from './store/tree.ts'

export type CatalogParts = {
  readonly context: InlineContext
  readonly serverId: string
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
  readonly reader: Reader
  readonly blocks: Blocks
  readonly jobs: Jobs
  readonly sleep: (ms: number) => Promise<void>
}

/** What the method `search` has always answered with. */
const PLAIN_HITS_MAX = 30

export class ArtifactCatalog {
  readonly index: SearchIndex
  readonly contents: ContentsService
  readonly search: SearchParts
  readonly details: DetailsParts
  readonly nexus: Pick<NexusSearchParts, 'repositories' | 'search' | 'rootUrlOf'>
  readonly #parts: CatalogParts & { readonly jars: JarReader }

  constructor(parts: CatalogParts) {
    const { context, serverId, store, reader, repositories, blocks, jobs, sleep } = parts
    const { log, hosting } = context
    const space = context.map.space(SEARCH_SPACE)
    const tickets = new Tickets({
      control: context.control,
      newRequestId: () => context.newRequestId(),
      newKey: () => randomBytes(32).toString('hex'),
      nowMs: () => store.nowMs(),
    })
    this.#parts = { ...parts, jars: new JarReader(store, sleep) }
    this.index = new SearchIndex({
      ...this.#parts,
      space,
      log,
      isLoaded,
      onIndexed: (changed) => this.contents.index.onIndexed(changed),
      onSwept: () => this.contents.index.onSwept(),
    })
    const refresh = () => this.index.refresh()
    const catalog = new Catalog(space, sleep)
    this.search = { store, space, blocks, refresh, catalog }
    this.contents = new ContentsService({
      store,
      tree: parts.tree,
      space,
      serverId,
      repositories,
      reader,
      catalog,
      hosting,
      jobs,
      log,
      sleep,
      isLoaded,
      refresh,
      inventories: new Inventories(store, { inflate, pause: () => setImmediate() }),
    })
    this.details = { store, reader, blocks, tickets, hosting }
    // A node of release 0.2.0 does not tell its address.
    const rootUrlOf = context.rootUrlOf ?? (({ headers }) => `http://${headers.host}`)
    this.nexus = { repositories, search: this.search, rootUrlOf }
  }

  /** Indexing goes on until `close`. */
  open(): void {
    const { http } = this.#parts.context
    const contents = new JarContentsHttp({ ...this.#parts, tickets: this.details.tickets })
    const answerContents = readOnly((exchange) => contents.answer(exchange))
    const answerBadge = readOnly((exchange) => sendBadge(this.#parts, exchange))
    http.mount('/javadoc/', answerContents)
    http.mount('/sources/', answerContents)
    http.mount('/badge/', answerBadge)
    this.index.open()
    this.contents.index.open()
  }

  async close(): Promise<void> {
    this.contents.index.close()
    await this.index.close()
  }

  /** Does `work` with what the principal may see of a repository, or of all. */
  async within<T>(
    principal: Principal,
    repository: string | undefined,
    work: (scope: Scope) => Promise<Result<T, Refusal>>,
  ): Promise<Result<T, Refusal>> {
    const scope = scopeOf(this.#parts.repositories, principal, repository)
    return scope.ok ? work(scope.value) : scope
  }

  /** The method `search`, which leaves out what is blocked. Older nodes name no caller. */
  async searchPlainly(text: string, caller?: Principal): Promise<Result<SearchResult, Refusal>> {
    if (text.trim() === '') return ok({ artifacts: [], isComplete: true })
    const request = { text: text.slice(0, api.QUERY_LENGTH_MAX), limit: PLAIN_HITS_MAX }
    const principal =
      caller ??
      createPrincipal({ name: 'node', isAnonymous: false, permissions: [{ action: 'read' }] })
    const found = await this.within(principal, undefined, (it) => search(this.search, it, request))
    if (!found.ok) return found
    const { hits, hasMore, isIndexing } = found.value
    const artifacts = hits
      .filter(({ blocked }) => blocked === undefined)
      .map(({ groupId, artifactId, version, versions, repositories }) => {
        return { groupId, artifactId, version, versions, repositories }
      })
    return ok({ artifacts, isComplete: !hasMore && !isIndexing })
  }
}

/** A node that serves builds at speed is hardly idle for this long. */
const PROBE_MS = 3
const LOADED_SHARE = 0.8

async function isLoaded(): Promise<boolean> {
  const before = performance.eventLoopUtilization()
  await setTimeout(PROBE_MS, undefined, { ref: false })
  return performance.eventLoopUtilization(before).utilization > LOADED_SHARE
}

function readOnly(answer: (exchange: Exchange) => Promise<Refusal | undefined>): HttpHandler {
  return async (exchange) => {
    if (exchange.request.method !== 'GET' && exchange.request.method !== 'HEAD') {
      const problem = { status: 405, title: 'Method not allowed', detail: 'This can only be read.' }
      return exchange.refuse(problem, { Allow: 'GET, HEAD' })
    }
    const refused = await answer(exchange)
    if (refused !== undefined) refuse(exchange, refused)
  }
}

/** The getter is called for each request, since the service may be started again. */
export function catalogMethods(catalog: () => ArtifactCatalog): readonly AdminMethod[] {
  return [
    defineAdminMethod(api.findArtifacts, ({ q: text, repository, limit }, { principal }) =>
      catalog().within(principal, repository, (scope) =>
        search(catalog().search, scope, { text, limit }),
      ),
    ),
    defineAdminMethod(api.browse, (input, { principal }) =>
      catalog().within(principal, input.repository, (it) => browse(catalog().search, it, input)),
    ),
    defineAdminMethod(api.getArtifact, (input, { principal }) =>
      catalog().within(principal, input.repository, (scope) =>
        describeArtifact(catalog().details, scope, input),
      ),
    ),
    defineAdminMethod(api.getVersion, (input, { principal }) =>
      catalog().within(principal, input.repository, async (scope) => {
        const found = await findVersion(catalog().details.store, scope, input)
        return found.ok ? describeVersion(catalog().details, scope, found.value) : found
      }),
    ),
    defineAdminMethod(api.getPom, async (input, { principal }) => {
      const { store } = catalog().details
      const found = await catalog().within(principal, input.repository, (scope) =>
        findVersion(store, scope, input),
      )
      if (!found.ok) return found
      // Parents and dependencies may be in other repositories.
      return catalog().within(principal, undefined, (scope) =>
        describePom(catalog().details, scope, found.value),
      )
    }),
    defineAdminMethod(api.listDependents, (input, { principal }) =>
      catalog().within(principal, input.repository, (scope) =>
        listDependents(catalog().search, scope, input),
      ),
    ),
    defineAdminMethod(api.reindex, async (_, { signal, progress }) => {
      const swept = await catalog().index.sweep({
        isRebuilt: true,
        isCancelled: () => signal.aborted,
        onArtifact: (done) => progress({ message: 'indexing artifacts', done }),
      })
      if (!swept.ok) return swept
      progress({ message: 'reading the contents of hosted versions' })
      const rebuilt = await catalog().contents.index.rebuild(() => signal.aborted)
      return rebuilt.ok ? ok({ artifacts: swept.value }) : rebuilt
    }),
  ]
}
