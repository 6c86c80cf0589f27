/** Wires up the features for finding artifacts: search, browsing, details, Javadoc and badges. */

import { randomBytes } from 'node:crypto'
import * as api from '../../api-types/catalog.ts'
import { summarizeDownloads } from '../../api-types/download-summary.ts'
import type { SearchResult } from '../../api-types/repositories.ts'
import type { Jobs } from '../../base/jobs.ts'
import type { Pace } from '../../base/pace.ts'
import { ok, type Result } from '../../base/result.ts'
import { SEARCH_SPACE } from '../../base/stored-names.ts'
import {
  type AdminMethod,
  defineAdminMethod,
  type InlineContext,
  type Principal,
} from '../../slice/index.ts'
import type { Refusal } from '../model/refusal.ts'
import { Scope, scopeOf } from '../policy/access/scope.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import type { DownloadStore } from '../policy/usage/download-store.ts'
import { JarReader } from '../read/jar/stored-jar.ts'
import { Tickets } from '../read/jar/tickets.ts'
import type { Reader } from '../read/reader.ts'
import type { Repositories } from '../repositories/repository.ts'
import type { FactSource } from '../store/facts.ts'
import { orRefusal } from '../store/read-failure.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { Archetypes } from './archetypes.ts'
import { Catalog } from './catalog.ts'
import { ChecksumPostings } from './checksum-postings.ts'
import {
  type DetailsParts,
  describeArtifact,
  describeVersion,
  findVersion,
} from './details/artifact-details.ts'
import { browse } from './details/browse.ts'
import { listDependents } from './details/dependents.ts'
import { describePom } from './details/pom-details.ts'
import { summarizeScan } from './download-summary.ts'
import { Popularity } from './popularity.ts'
import { type SearchParts, search } from './search.ts'
import { SearchIndex, type SearchIndexParts } from './search-index.ts'

export type CatalogParts = {
  readonly context: InlineContext
  readonly serverId: string
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly tree: Tree
  readonly repositories: Repositories
  readonly reader: Reader
  readonly policy: DownloadPolicy
  readonly downloads: DownloadStore
  readonly jobs: Jobs
  readonly pace: Pace
  readonly sleep: (ms: number) => Promise<void>
}

type IndexFollower = Pick<SearchIndexParts, 'onIndexed' | 'onSwept'> & {
  rebuild(isCancelled: () => boolean): Promise<Result<unknown, Refusal>>
}

/** Maximum number of hits that the method `search` returns. The method has no `limit`. */
const PLAIN_HITS_MAX = 30

/** Size of the secret that signs tickets, which is the output size of its HMAC-SHA256. */
const TICKET_KEY_BYTES = 32

export class ArtifactCatalog {
  readonly index: SearchIndex
  /** The index of version contents, which is notified after each update of the search index. */
  follower: IndexFollower | undefined
  readonly jars: JarReader
  readonly search: SearchParts
  readonly details: DetailsParts
  readonly archetypes: Archetypes
  readonly checksums: ChecksumPostings
  readonly #parts: CatalogParts

  constructor(parts: CatalogParts) {
    const { context, store, facts, reader, policy, sleep } = parts
    const { log, hosting } = context
    const space = context.map.space(SEARCH_SPACE)
    const tickets = new Tickets({
      control: context.control,
      newRequestId: () => context.newRequestId(),
      newKey: () => randomBytes(TICKET_KEY_BYTES).toString('hex'),
      nowMs: () => store.nowMs(),
    })
    this.#parts = parts
    this.jars = new JarReader(store, sleep)
    this.index = new SearchIndex({
      context,
      store,
      facts,
      sleep,
      tree: parts.tree,
      repositories: parts.repositories,
      serverId: parts.serverId,
      jobs: parts.jobs,
      pace: parts.pace,
      jars: this.jars,
      space,
      log,
      onIndexed: async (changed) => this.follower?.onIndexed?.(changed),
      onSwept: () => this.follower?.onSwept(),
    })
    const refresh = () => this.index.refresh()
    const catalog = new Catalog(space, sleep)
    const popularity = new Popularity(parts)
    this.search = { store, facts, reader, space, policy, refresh, catalog, popularity }
    this.details = {
      store,
      facts,
      reader,
      policy,
      tickets,
      hosting,
      repositories: parts.repositories,
    }
    this.archetypes = new Archetypes({ search: this.search, reader, sleep })
    this.checksums = new ChecksumPostings(space)
  }

  /** Starts indexing, which continues until `close`. */
  open(): void {
    this.index.open()
    this.search.popularity.open()
  }

  async close(): Promise<void> {
    await this.index.close()
  }

  /** Runs `work` with the principal's scope in one repository, or in all if none is given. */
  async withScope<T>(
    principal: Principal,
    repository: string | undefined,
    work: (scope: Scope) => Promise<Result<T, Refusal>>,
  ): Promise<Result<T, Refusal>> {
    const scope = scopeOf(this.#parts.repositories, principal, repository)
    return scope.ok ? work(scope.value) : scope
  }

  /** Summarizes the last scan of the downloads. Never starts a scan, or waits for one. */
  async summarizeDownloads(scope: Scope) {
    const scan = this.search.popularity.lastScan
    return { summary: scan && (await summarizeScan(this.#parts, scan, scope)) }
  }

  /** Implements the method `search`, which omits blocked versions. */
  async searchPlainly(text: string, principal: Principal): Promise<Result<SearchResult, Refusal>> {
    if (text.trim() === '') return ok({ artifacts: [], isComplete: true })
    const request = { text: text.slice(0, api.QUERY_LENGTH_MAX), limit: PLAIN_HITS_MAX }
    const found = await this.withScope(principal, undefined, (scope) =>
      search(this.search, scope, request),
    )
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

function hostedScopeOf({ principal, members }: Scope): Scope {
  return new Scope(
    principal,
    members.filter(({ type }) => type === 'hosted'),
  )
}

/** Returns the admin methods. `catalog` is called per request, since the service may restart. */
export function catalogMethods(catalog: () => ArtifactCatalog): readonly AdminMethod[] {
  return [
    defineAdminMethod(
      api.findArtifacts,
      ({ q: text, repository, hostedOnly, limit }, { principal }) =>
        catalog().withScope(principal, repository, (scope) =>
          search(catalog().search, hostedOnly ? hostedScopeOf(scope) : scope, { text, limit }),
        ),
    ),
    defineAdminMethod(api.browse, (input, { principal }) =>
      catalog().withScope(principal, input.repository, (scope) =>
        browse(catalog().search, scope, input),
      ),
    ),
    defineAdminMethod(api.getArtifact, (input, { principal }) =>
      catalog().withScope(principal, input.repository, (scope) =>
        describeArtifact(catalog().details, scope, input),
      ),
    ),
    defineAdminMethod(api.getVersion, (input, { principal }) =>
      catalog().withScope(principal, input.repository, async (scope) => {
        const found = await findVersion(catalog().details.store, scope, input)
        return found.ok ? describeVersion(catalog().details, scope, found.value) : found
      }),
    ),
    defineAdminMethod(api.getPom, async (input, { principal }) => {
      const { store } = catalog().details
      const found = await catalog().withScope(principal, input.repository, (scope) =>
        findVersion(store, scope, input),
      )
      if (!found.ok) return found
      // Parents and dependencies may be in other repositories.
      return catalog().withScope(principal, undefined, (scope) =>
        describePom(catalog().details, scope, found.value),
      )
    }),
    defineAdminMethod(api.listDependents, (input, { principal }) =>
      catalog().withScope(principal, input.repository, (scope) =>
        listDependents(catalog().search, scope, input),
      ),
    ),
    defineAdminMethod(summarizeDownloads, (_, { principal }) =>
      catalog().withScope(principal, undefined, (scope) =>
        orRefusal(catalog().summarizeDownloads(scope)),
      ),
    ),
    defineAdminMethod(api.reindex, async (_, { signal, progress }) => {
      const swept = await catalog().index.sweep({
        isRebuilt: true,
        isCancelled: () => signal.aborted,
        onArtifact: (done) => progress({ message: 'indexing artifacts', done }),
      })
      if (!swept.ok) return swept
      progress({ message: 'scanning hosted versions for the libraries that they use' })
      const rebuilt = await catalog().follower?.rebuild(() => signal.aborted)
      if (rebuilt?.ok === false) return rebuilt
      return ok({ artifacts: swept.value })
    }),
  ]
}
