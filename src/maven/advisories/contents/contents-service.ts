/** Answers what versions, local jars and applications contain, as far as a reader may know. */
import type { Contents, Coverage, Inventory, RunningSlice } from '../../../api-types/contents.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import type { Hosting, Principal, RunningBuild } from '../../../slice/index.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import type { Ids, Scope } from '../../policy/access/scope.ts'
import { type FoundVersion, findVersion } from '../../search/details/artifact-details.ts'
import { fingerprintOf } from '../../search/version-terms.ts'
import { orRefusal, ReadFailure } from '../../store/read-failure.ts'
import { analyse } from './analyser.ts'
import { type Analysis, visibleTo } from './analysis.ts'
import { ContentsIndex, type ContentsIndexParts } from './contents-index.ts'
import { HOLDS, joinLists } from './contents-store.ts'
import { type HolderGroup, type Holding, holderGroupsOf, holdingsOf } from './holdings.ts'
import { parseGav } from './names.ts'
import { gavOf, type Jars, RunningAnalyses } from './running-analyses.ts'
import { StoredLibraries } from './stored-libraries.ts'
import { subjectOf } from './version-subject.ts'

export type ContentsParts = ContentsIndexParts & {
  readonly hosting: Hosting | undefined
  /** Brings the search index up to date, and resolves with whether indexing goes on. */
  readonly refresh: () => Promise<boolean>
}

export type RunningContents = {
  readonly slices: readonly (RunningSlice & { readonly contents: Contents })[]
  /** The reader may not see some. */
  readonly isHidden: boolean
}

type Answer<T> = Promise<Result<T, Refusal>>

/** What is not indexed is analysed for the reader who asks. Builds wait behind no more. */
const ANALYSES_AT_ONCE = 2
const ANALYSES_WAITING_MAX = 64

export class ContentsService {
  readonly index: ContentsIndex
  readonly #parts: ContentsParts
  readonly #running: RunningAnalyses
  readonly #turns = new Semaphore(ANALYSES_AT_ONCE, ANALYSES_WAITING_MAX)

  constructor(parts: ContentsParts) {
    const { store, inventories } = parts
    this.#parts = parts
    this.index = new ContentsIndex(parts)
    this.#running = new RunningAnalyses({ store, inventories, index: this.index.store })
  }

  /** Of a hosted or a fetched version, in the first repository of the scope that has it. */
  async ofVersion(
    scope: Scope,
    request: { readonly artifact: string; readonly version: string },
  ): Answer<Contents & { readonly repository: string }> {
    const found = await findVersion(this.#parts.store, scope, request)
    if (!found.ok) return found
    const repository = found.value.files[0]?.repository ?? ''
    const files = found.value.files.filter((file) => file.repository === repository)
    const analysis = await orRefusal(this.#analysisOf(repository, { ...found.value, files }))
    return analysis.ok
      ? ok({ ...visibleTo(scope.principal, analysis.value), repository })
      : analysis
  }

  /** Of a jar that the reader has. Its POM is the one inside it. */
  ofInventory({ principal }: Scope, inventory: Inventory): Answer<Contents> {
    const own = inventory.pom && parseGav(inventory.pom.artifact)
    const isThin = own === undefined && inventory.archives.length === 1
    const gaps = isThin ? [`${inventory.name} has no POM in it that says what it needs`] : []
    const subject = { own, inventories: [inventory], gaps }
    const work = async (libraries: StoredLibraries) => {
      const { analysis } = await analyse(
        { libraries, inventories: this.#parts.inventories },
        subject,
      )
      return visibleTo(principal, analysis)
    }
    return orRefusal(this.#parts.refresh().then(() => this.#withLibraries(work)))
  }

  /** Of a jar that the platform keeps, with its pinned class path. */
  ofJars({ principal }: Scope, jars: Jars): Answer<Contents> {
    const work = async (libraries: StoredLibraries) =>
      visibleTo(principal, await this.#running.of(jars, libraries))
    return orRefusal(this.#withLibraries(work))
  }

  /** Of all applications, or of one. */
  async running({ principal }: Scope, blueprint?: string): Answer<RunningContents> {
    const builds = await this.#parts.hosting?.runningBuilds?.()
    if (builds === undefined) return ok({ slices: [], isHidden: true })
    if (!builds.ok) return err(storeRefusal(builds.error))
    const all = builds.value.filter((it) => blueprint === undefined || it.blueprint === blueprint)
    const visible = all.filter((build) => this.#maySee(principal, build))
    const work = async (libraries: StoredLibraries) => {
      const slices = []
      for (const build of visible) {
        const { blueprint, slice, role, jar, instances } = build
        const contents = visibleTo(principal, await this.#running.of(build, libraries))
        slices.push({ blueprint, slice, role, artifact: jar.artifact, instances, contents })
      }
      return { slices, isHidden: visible.length < all.length }
    }
    return orRefusal(this.#withLibraries(work))
  }

  /** Those of the `g:a` that some hosted version may have. Far cheaper than `holdings` for each. */
  occurring(libraries: Iterable<string>): Answer<readonly string[]> {
    return orRefusal(this.index.store.withPostings(HOLDS, libraries))
  }

  holdings(scope: Scope, library: Ids, includes?: (version: string) => boolean): Answer<Holding[]> {
    return orRefusal(holdingsOf(this.index.store, scope, library, includes))
  }

  holders(holdings: readonly Holding[]): Answer<HolderGroup[]> {
    return orRefusal(holderGroupsOf(this.index.store, holdings))
  }

  /** Has the latest deploys of all nodes indexed first, so call it before `holdings`. */
  async coverage(scope: Scope): Answer<Coverage> {
    const caughtUp = await this.catchUp(scope)
    return caughtUp.ok ? ok(caughtUp.value.coverage) : caughtUp
  }

  /** The same, with the hosted artifacts that have versions. */
  async catchUp(scope: Scope) {
    const isIndexing = await this.#parts.refresh()
    const caughtUp = await orRefusal(this.index.catchUp(scope))
    return caughtUp.ok ? ok({ ...caughtUp.value, isIndexing }) : caughtUp
  }

  /** From the index, unless that is behind or may be. */
  async #analysisOf(repository: string, found: FoundVersion): Promise<Analysis> {
    const { inventories, refresh } = this.#parts
    const { groupId, artifactId, version, artifactDirectory, files } = found
    const { store: index } = this.index
    const key = { repository, artifactDirectory }
    const entry = await index.version(key, version)
    const fingerprint = fingerprintOf(files.map(({ stored }) => stored.record))
    if (entry?.fingerprint === fingerprint && !entry.isOpen) {
      const lists = await Promise.all(entry.lists.map((digest) => index.list(key, digest)))
      if (lists.every((list) => list !== undefined)) return joinLists(lists, version)
    }
    if (entry?.hasInventories) inventories.remember(await index.inventories(key, version))
    await refresh()
    return this.#withLibraries(async (libraries) => {
      const { subject } = await subjectOf(this.#parts, { groupId, artifactId, version }, files)
      return (await analyse({ libraries, inventories }, subject)).analysis
    })
  }

  async #withLibraries<T extends object>(work: (libraries: StoredLibraries) => Promise<T>) {
    const done = await this.#turns.take(() => work(new StoredLibraries(this.#parts)))
    if (done !== undefined) return done
    throw new ReadFailure(refusal('unavailable', 'Many jars are being analysed. Try again.'))
  }

  /** As on an artifact's page, where it runs is shown to those who may deploy it. */
  #maySee(principal: Principal, { blueprint, jar }: RunningBuild): boolean {
    const { groupId, artifactId } = gavOf(jar)
    const mayDeploy = ({ name: repository }: { name: string }) =>
      principal.may('deploy', { repository, groupId, artifactId })
    return principal.releases === blueprint || this.#parts.repositories.hosted().some(mayDeploy)
  }
}
