/**
 * Reports the contents of versions, local jars and applications, filtered by the caller's
 * permissions.
 */
import type { Contents, Coverage, RunningSlice } from '../../../api-types/contents.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import type { Hosting, Principal, RunningBuild } from '../../../slice/index.ts'
import { artifactDirectoryOf, type Ids } from '../../model/artifact-ids.ts'
import type { Gav } from '../../model/coordinates.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import { parseArtifactSelector } from '../../model/selector.ts'
import { baseVersionOf, sortVersions } from '../../model/version.ts'
import type { Scope } from '../../policy/access/scope.ts'
import {
  contentOf,
  fileOfKind,
  newestBuild,
  type VersionContent,
  type VersionFile,
} from '../../read/stored-versions.ts'
import { withPublicUpstreams } from '../../repositories/public-proxies.ts'
import type { Member } from '../../repositories/repository.ts'
import { notFoundRefusal } from '../../search/details/artifact-details.ts'
import { orRefusal, ReadFailure } from '../../store/read-failure.ts'
import { readWholeVersion } from '../../store/whole-versions.ts'
import { type AnalysisSubject, analyse } from './analyser.ts'
import { type Analysis, mayRead, NOT_HERE, visibleTo } from './analysis.ts'
import { areCurrent } from './analysis-inputs.ts'
import { ContentsIndex, type ContentsIndexParts } from './contents-index.ts'
import { isEntryFor } from './contents-update.ts'
import { storedPackages } from './identifier.ts'
import {
  findLibraryUses,
  findUsingVersions,
  type LibraryUse,
  type UsingVersionGroup,
} from './library-uses.ts'
import { buildLocalSubject, type LocalFile } from './local-subject.ts'
import { parseSliceGav } from './names.ts'
import { expectedPackages } from './packages.ts'
import { partlyKnownVersions } from './partly-known.ts'
import type { GateFetch } from './pom-fetcher.ts'
import { type Jars, RunningAnalyses } from './running-analyses.ts'
import { type LibraryView, StoredLibraries } from './stored-libraries.ts'
import { buildSubject } from './version-subject.ts'

export type ContentsParts = ContentsIndexParts & {
  readonly hosting: Hosting
  /** Updates the search index on all nodes. Returns true if any node has not finished yet. */
  readonly refresh: () => Promise<boolean>
}

export type RunningContents = {
  readonly slices: readonly (RunningSlice & { readonly contents: Contents })[]
  /**
   * True if slices may be missing, because the caller may not see them or this node cannot list
   * them.
   */
  readonly isHidden: boolean
}

type VersionRequest = {
  readonly artifact: string
  readonly version: string
  readonly ownOnly?: boolean | undefined
  readonly fetchMissing?: boolean | undefined
  /** Lets the checks of one caller share their lookups, by repository. Start with an empty map. */
  readonly shared?: Map<string, StoredLibraries>
}

/** `fetch` is set for a gate, which fetches the dependencies that are not stored. */
type View = LibraryView & { readonly fetch?: GateFetch | undefined }

type FoundVersion = { readonly origin: Member; readonly own: Gav; readonly content: VersionContent }

/** The files of one version in a stage. `own` is undefined for files that belong to no version. */
export type StagedFiles = { readonly own: Gav | undefined; readonly content: VersionContent }

type AsyncResult<T> = Promise<Result<T, Refusal>>

/**
 * Limits on the on-demand analyses of content that is not indexed, so that builds are not delayed.
 */
const CONCURRENT_ANALYSES_MAX = 2
const ANALYSES_WAITING_MAX = 64

/**
 * How many versions to search for a stored jar. Builds fetch only the POM of many versions, but one
 * of the latest versions usually has a jar.
 */
const VERSIONS_TRIED_MAX = 10

export class ContentsService {
  readonly index: ContentsIndex
  readonly #parts: ContentsParts
  readonly #running: RunningAnalyses
  readonly #analysisSlots = new Semaphore(CONCURRENT_ANALYSES_MAX, ANALYSES_WAITING_MAX)

  constructor(parts: ContentsParts) {
    const { store, inventories } = parts
    this.#parts = parts
    this.index = new ContentsIndex(parts)
    this.#running = new RunningAnalyses({ store, inventories, index: this.index.store })
  }

  /**
   * Returns the contents of a hosted or cached version, from the first repository in the scope that
   * has it.
   */
  async ofVersion(
    scope: Scope,
    request: VersionRequest,
  ): AsyncResult<Contents & { readonly repository: string }> {
    const found = await this.#find(scope, request)
    if (!found.ok) return found
    const { origin, content } = found.value
    const { fetch } = this.#viewOf(scope.principal, request.fetchMissing)
    const analysis = await orRefusal(
      request.ownOnly
        ? this.#analyseWithoutDependencies(found.value)
        : this.#findOrAnalyse(found.value, { fetch }),
    )
    if (!analysis.ok) return analysis
    const file = mainFileOf(content.files)
    return ok({ ...visibleTo(scope.principal, analysis.value), repository: origin.name, file })
  }

  /**
   * Returns the contents of a version for an advisory check. Unlike in `ofVersion`, the caller may
   * also read the public upstreams, and files that are hidden from the caller count as missing.
   */
  async ofCheckedVersion(scope: Scope, request: VersionRequest): AsyncResult<Contents> {
    const found = await this.#find(scope, request)
    if (!found.ok) return found
    const caller = withPublicUpstreams(this.#parts.repositories, scope.principal)
    const analysis = await orRefusal(
      request.ownOnly
        ? this.#analyseWithoutDependencies(found.value, caller)
        : this.#findOrAnalyse(
            found.value,
            this.#viewOf(caller, request.fetchMissing),
            request.shared,
          ),
    )
    return analysis.ok ? ok(contentsForCheck(caller, analysis.value)) : analysis
  }

  /**
   * Returns a function that analyses a stage's modules for an advisory check. The modules share
   * parsed POMs.
   */
  async ofStage(principal: Principal, origin: Member, fetchMissing: boolean) {
    const caller = withPublicUpstreams(this.#parts.repositories, principal)
    const analyseNext = this.#analyser({ ...this.#viewOf(caller, fetchMissing), origin })
    await this.#parts.refresh()
    return ({ own, content }: StagedFiles): AsyncResult<Contents> => {
      const subjectOf = async () => (await buildSubject(this.#parts, own, content)).subject
      return orRefusal(analyseNext(subjectOf).then((it) => contentsForCheck(caller, it)))
    }
  }

  /** Returns the contents of a file on the caller's machine, for an advisory check. */
  ofLocalFile({ principal }: Scope, file: LocalFile, fetchMissing = false): AsyncResult<Contents> {
    const { inventories, repositories, refresh } = this.#parts
    const caller = withPublicUpstreams(repositories, principal)
    const work = async () => {
      await refresh()
      const analysis = await this.#analyser(this.#viewOf(caller, fetchMissing))((libraries) =>
        buildLocalSubject({ libraries, inventories }, caller, file),
      )
      return contentsForCheck(caller, analysis)
    }
    return orRefusal(work())
  }

  /** Returns the contents of a jar that the platform stores, including its pinned class path. */
  ofJars({ principal }: Scope, jars: Jars): AsyncResult<Contents> {
    const work = async (libraries: StoredLibraries) =>
      visibleTo(principal, await this.#running.of(jars, libraries))
    return orRefusal(this.#runAnalysis(work))
  }

  /** Returns the contents of the running slices of all applications, or of one blueprint. */
  async running(scope: Scope, blueprint?: string): AsyncResult<RunningContents> {
    const running = await this.runningAnalyses(scope, blueprint)
    if (!running.ok) return running
    const slices = running.value.analyses.map(({ build, analysis }) => {
      const { blueprint, slice, role, jar, instances } = build
      const contents = visibleTo(scope.principal, analysis)
      return { blueprint, slice, role, artifact: jar.artifact, instances, contents }
    })
    return ok({ slices, isHidden: running.value.isHidden })
  }

  /** Returns the running builds that the caller may see. Their analyses are not filtered yet. */
  async runningAnalyses({ principal }: Scope, blueprint?: string) {
    const analyses: { build: RunningBuild; analysis: Analysis }[] = []
    const builds = await this.#parts.hosting.runningBuilds()
    if (!builds.ok) return err(storeRefusal(builds.error))
    const all = builds.value.filter((it) => blueprint === undefined || it.blueprint === blueprint)
    const visible = all.filter((build) => this.#maySee(principal, build))
    const work = async (libraries: StoredLibraries) => {
      for (const build of visible) {
        analyses.push({ build, analysis: await this.#running.of(build, libraries) })
      }
      return { analyses, isHidden: visible.length < all.length }
    }
    return orRefusal(this.#runAnalysis(work))
  }

  /**
   * Returns the Java packages of the libraries. They are read from the highest recent version whose
   * jar is stored and readable by the caller, or otherwise guessed from the coordinates.
   */
  packagesOf({ principal }: Scope, wanted: readonly Ids[]): AsyncResult<string[]> {
    const libraries = new StoredLibraries(this.#parts)
    const { inventories } = this.#parts
    const findPackages = async ({ groupId, artifactId }: Ids) => {
      const versions = sortVersions(
        (await libraries.filesInAllRepositories({ groupId, artifactId })).keys(),
      )
      for (const version of versions.slice(-VERSIONS_TRIED_MAX).reverse()) {
        const gav = { groupId, artifactId, version }
        const jar = fileOfKind(await libraries.files(gav), 'jar')
        if (jar === undefined || !mayRead(principal, { places: libraries.placeOf(jar) })) continue
        const packages = await storedPackages({ libraries, inventories }, gav)
        if (packages?.size) return [...packages]
      }
      return expectedPackages({ groupId, artifactId })
    }
    return orRefusal(Promise.all(wanted.map(findPackages)).then((all) => all.flat()))
  }

  /** Lists up to `limit` hosted versions that have gaps, worst first. */
  async gaps(scope: Scope, limit: number) {
    const caughtUp = await this.catchUp(scope)
    if (!caughtUp.ok) return caughtUp
    const { partlyKnown, coverage, isIndexing } = caughtUp.value
    const query = { principal: scope.principal, limit }
    const versions = await orRefusal(partlyKnownVersions(this.index.store, partlyKnown, query))
    return versions.ok ? ok({ versions: versions.value, coverage, isIndexing }) : versions
  }

  libraryUses(
    scope: Scope,
    library: Ids,
    includes?: (version: string) => boolean,
  ): AsyncResult<LibraryUse[]> {
    return orRefusal(findLibraryUses(this.index.store, scope, library, includes))
  }

  usingVersions(uses: readonly LibraryUse[]): AsyncResult<UsingVersionGroup[]> {
    return orRefusal(findUsingVersions(this.index.store, uses))
  }

  /**
   * Waits briefly for the latest deploys of all nodes to be indexed, and returns the coverage. Call
   * it before `libraryUses`.
   */
  async coverage(scope: Scope): AsyncResult<Coverage> {
    const caughtUp = await this.catchUp(scope)
    return caughtUp.ok ? ok(caughtUp.value.coverage) : caughtUp
  }

  /**
   * Waits briefly for the latest deploys to be indexed, and returns the coverage and the hosted
   * artifacts that have versions.
   */
  async catchUp(scope: Pick<Scope, 'sees'>) {
    const isIndexing = await this.#parts.refresh()
    const caughtUp = await orRefusal(this.index.catchUp(scope))
    if (!caughtUp.ok) return caughtUp
    return ok({ ...caughtUp.value, isIndexing: isIndexing || caughtUp.value.isRevalidating })
  }

  async #find(scope: Scope, request: VersionRequest): AsyncResult<FoundVersion> {
    const version = baseVersionOf(request.version)
    const name = `${request.artifact}:${version}`
    const selector = parseArtifactSelector(name)
    if (!selector.ok) return selector
    const { groupId, artifactId, artifactDirectory } = selector.value
    for (const origin of scope.membersFor(artifactDirectory)) {
      const key = { repository: origin.name, artifactDirectory }
      const entries = await readWholeVersion(this.#parts, key, version)
      if (!entries.ok) return entries
      const content = contentOf(this.#parts.store, origin.name, entries.value)
      if (content.files.length + content.others.length > 0) {
        return ok({ origin, own: { groupId, artifactId, version }, content })
      }
    }
    return err(notFoundRefusal(name))
  }

  /**
   * Returns the indexed analysis if it has no gaps, awaits no library, and the version's files and
   * inputs are unchanged. Otherwise analyses the version.
   */
  async #findOrAnalyse(
    { origin, own, content }: FoundVersion,
    view: View,
    shared?: VersionRequest['shared'],
  ): Promise<Analysis> {
    const { inventories, refresh } = this.#parts
    const { store: index } = this.index
    const key = { repository: origin.name, artifactDirectory: artifactDirectoryOf(own) }
    const libraries =
      shared?.get(origin.name) ?? new StoredLibraries(this.#parts, { ...view, origin })
    shared?.set(origin.name, libraries)
    const entry = await index.version(key, own.version)
    if (entry !== undefined && isEntryFor(entry, content) && !entry.isOpen) {
      const indexed = await index.analysis(key, own.version, entry)
      if (indexed !== undefined && (await areCurrent(libraries, indexed.inputs))) return indexed
    }
    if (entry?.hasInventories) inventories.addToCache(await index.inventories(key, own.version))
    await refresh()
    const subjectOf = async () => (await buildSubject(this.#parts, own, content)).subject
    return this.#analyser({ ...view, origin }, libraries)(subjectOf)
  }

  #viewOf(caller: Principal, fetchMissing: boolean | undefined): View {
    return { caller, fetch: fetchMissing ? this.index.fetcher.forGate(caller) : undefined }
  }

  /** Returns a function that analyses a subject, and again while fetched files reveal more. */
  #analyser(view: View, initial = new StoredLibraries(this.#parts, view)) {
    const { inventories } = this.#parts
    let libraries = initial
    return async (subjectOf: (libraries: StoredLibraries) => Promise<AnalysisSubject>) => {
      for (;;) {
        const { analysis, unread, own } = await this.#runAnalysis(async () => {
          const subject = await subjectOf(libraries)
          return { ...(await analyse({ libraries, inventories }, subject)), own: subject.own }
        }, libraries)
        if (!(await view.fetch?.(unread, own?.groupId))) return analysis
        libraries = new StoredLibraries(this.#parts, view)
      }
    }
  }

  /**
   * Analyses a version without its dependencies. Its POM only helps to identify bundled libraries.
   */
  async #analyseWithoutDependencies({ origin, own, content }: FoundVersion, caller?: Principal) {
    const { inventories, refresh } = this.#parts
    const libraries = new StoredLibraries(this.#parts, { origin, caller })
    await refresh()
    const work = async () => {
      const { subject } = await buildSubject(this.#parts, own, content)
      // Keep only the gaps of aborted scans. The other gaps and the SBOMs concern the dependencies.
      const gaps = (subject.gaps ?? []).filter(({ weight }) => weight === 'aborted')
      const withoutDependencies = { ...subject, classPath: [], sboms: [], gaps }
      return (await analyse({ libraries, inventories }, withoutDependencies)).analysis
    }
    return this.#runAnalysis(work, libraries)
  }

  /** Runs an analysis within the concurrency limit. Rejects if too many analyses are waiting. */
  async #runAnalysis<T extends object>(
    work: (libraries: StoredLibraries) => Promise<T>,
    libraries = new StoredLibraries(this.#parts),
  ) {
    const result = await this.#analysisSlots.run(() => work(libraries))
    if (result !== undefined) return result
    throw new ReadFailure(refusal('unavailable', 'Too many jars are being analysed. Try again.'))
  }

  /**
   * Reports whether the principal may see where a build runs. As on an artifact's page, this
   * requires permission to deploy its jar. A release token may also see the builds of its own
   * blueprint.
   */
  #maySee(principal: Principal, { blueprint, jar }: RunningBuild): boolean {
    const { groupId, artifactId } = parseSliceGav(jar.artifact)
    const mayDeploy = ({ name: repository }: { name: string }) =>
      principal.may('deploy', { repository, groupId, artifactId })
    return principal.releases === blueprint || this.#parts.repositories.hosted().some(mayDeploy)
  }
}

/**
 * Returns the contents for an advisory check. Unless the caller may read everything, a gap about a
 * missing file also says that the file may be hidden, without revealing which is the case.
 */
function contentsForCheck(caller: Principal, analysis: Analysis): Contents {
  const contents = visibleTo(caller, analysis)
  if (caller.may('read')) return contents
  const gaps = contents.gaps.map((gap) =>
    gap.replace(NOT_HERE, `${NOT_HERE}, or you do not have permission to read it`),
  )
  return { ...contents, gaps }
}

/** Returns the largest file without a classifier, ignoring POMs, module metadata and signatures. */
function mainFileOf(files: readonly VersionFile[]): Contents['file'] {
  const [main] = newestBuild(files)
    .filter(({ layout }) => !layout.coordinates.classifier && layout.signatureOf === undefined)
    .filter(({ layout }) => !['pom', 'module'].includes(layout.coordinates.extension))
    .sort((a, b) => b.stored.record.sizeBytes - a.stored.record.sizeBytes)
  if (main === undefined) return undefined
  const { sha1, sha256 } = main.stored.record.sums
  return { extension: main.layout.coordinates.extension, sha1, sha256 }
}
