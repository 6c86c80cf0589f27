/** Answers what versions, local jars and applications contain, as far as a reader may know. */
import type { Contents, Coverage, RunningSlice } from '../../../api-types/contents.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import type { Hosting, Principal, RunningBuild } from '../../../slice/index.ts'
import type { Gav } from '../../model/coordinates.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import { parseArtifactSelector } from '../../model/selector.ts'
import { baseVersionOf, sortVersions } from '../../model/version.ts'
import type { Ids, Scope } from '../../policy/access/scope.ts'
import { artifactDirectoryOf } from '../../policy/access/scope.ts'
import {
  contentOf,
  fileOfKind,
  newestBuild,
  type VersionContent,
  type VersionFile,
} from '../../read/stored-versions.ts'
import { withPublicUpstreams } from '../../repositories/public-proxies.ts'
import type { Member } from '../../repositories/repository.ts'
import { notHere } from '../../search/details/artifact-details.ts'
import { orRefusal, ReadFailure } from '../../store/read-failure.ts'
import { readWholeVersion } from '../../store/whole-versions.ts'
import { analyse } from './analyser.ts'
import { type Analysis, mayRead, visibleTo } from './analysis.ts'
import { areCurrent } from './analysis-inputs.ts'
import { ContentsIndex, type ContentsIndexParts } from './contents-index.ts'
import { HOLDS } from './contents-store.ts'
import { isEntryFor } from './contents-update.ts'
import { type HolderGroup, type Holding, holderGroupsOf, holdingsOf } from './holdings.ts'
import { storedPackages } from './identifier.ts'
import { type LocalFile, localSubjectOf } from './local-subject.ts'
import { expectedPackages } from './packages.ts'
import { partlyKnownVersions } from './partly-known.ts'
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

type VersionRequest = {
  readonly artifact: string
  readonly version: string
  readonly ownOnly?: boolean | undefined
}

type FoundVersion = { readonly origin: Member; readonly own: Gav; readonly content: VersionContent }

/** A version of a stage, or without `own` files that belong to no version. */
export type StagedFiles = { readonly own: Gav | undefined; readonly content: VersionContent }

type Answer<T> = Promise<Result<T, Refusal>>

/** What is not indexed is analysed for the reader who asks. Builds wait behind no more. */
const ANALYSES_AT_ONCE = 2
const ANALYSES_WAITING_MAX = 64

/** Of many versions builds fetch only the POM, but one of the latest will have a jar. */
const VERSIONS_TRIED_MAX = 10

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
    request: VersionRequest,
  ): Answer<Contents & { readonly repository: string }> {
    const found = await this.#find(scope, request)
    if (!found.ok) return found
    const { origin, content } = found.value
    const analysis = await orRefusal(
      request.ownOnly ? this.#ownAnalysisOf(found.value) : this.#analysisOf(found.value),
    )
    if (!analysis.ok) return analysis
    const file = mainFileOf(content.files)
    return ok({ ...visibleTo(scope.principal, analysis.value), repository: origin.name, file })
  }

  /** The same for a check, which sees the public upstreams and takes hidden files for missing. */
  async ofCheckedVersion(scope: Scope, request: VersionRequest): Answer<Contents> {
    const found = await this.#find(scope, request)
    if (!found.ok) return found
    const caller = withPublicUpstreams(this.#parts.repositories, scope.principal)
    const analysis = await orRefusal(
      request.ownOnly
        ? this.#ownAnalysisOf(found.value, caller)
        : this.#analysisOf(found.value, caller),
    )
    return analysis.ok ? ok(checkedBy(caller, analysis.value)) : analysis
  }

  /** Returns a function that analyses a stage's modules for a check. They share parsed POMs. */
  async ofStage(principal: Principal, origin: Member) {
    const { inventories, repositories, refresh } = this.#parts
    const caller = withPublicUpstreams(repositories, principal)
    const libraries = new StoredLibraries(this.#parts, { origin, caller })
    await refresh()
    return ({ own, content }: StagedFiles): Answer<Contents> => {
      const work = async () => {
        const { subject } = await subjectOf(this.#parts, own, content)
        return checkedBy(caller, (await analyse({ libraries, inventories }, subject)).analysis)
      }
      return orRefusal(this.#withLibraries(work, libraries))
    }
  }

  /** Of a file that the reader has, for a check. */
  ofLocalFile({ principal }: Scope, file: LocalFile): Answer<Contents> {
    const { inventories, repositories, refresh } = this.#parts
    const caller = withPublicUpstreams(repositories, principal)
    const libraries = new StoredLibraries(this.#parts, { caller })
    const work = async () => {
      const parts = { libraries, inventories }
      const { analysis } = await analyse(parts, await localSubjectOf(parts, caller, file))
      return checkedBy(caller, analysis)
    }
    return orRefusal(refresh().then(() => this.#withLibraries(work, libraries)))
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

  /** The packages of libraries: by the highest version whose jar is here, or else by their names. */
  packagesOf({ principal }: Scope, wanted: readonly Ids[]): Answer<string[]> {
    const libraries = new StoredLibraries(this.#parts)
    const { inventories } = this.#parts
    const ofOne = async ({ groupId, artifactId }: Ids) => {
      const versions = sortVersions((await libraries.everywhere({ groupId, artifactId })).keys())
      for (const version of versions.slice(-VERSIONS_TRIED_MAX).reverse()) {
        const gav = { groupId, artifactId, version }
        const jar = fileOfKind(await libraries.files(gav), 'jar')
        if (jar === undefined || !mayRead(principal, { places: libraries.placeOf(jar) })) continue
        const packages = await storedPackages({ libraries, inventories }, gav)
        if (packages?.size) return [...packages]
      }
      return expectedPackages({ groupId, artifactId })
    }
    return orRefusal(Promise.all(wanted.map(ofOne)).then((all) => all.flat()))
  }

  /** The first hosted versions that are only partly known, worst first. */
  async gaps(scope: Scope, limit: number) {
    const caughtUp = await this.catchUp(scope)
    if (!caughtUp.ok) return caughtUp
    const { partlyKnown, coverage, isIndexing } = caughtUp.value
    const query = { principal: scope.principal, limit }
    const versions = await orRefusal(partlyKnownVersions(this.index.store, partlyKnown, query))
    return versions.ok ? ok({ versions: versions.value, coverage, isIndexing }) : versions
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
    if (!caughtUp.ok) return caughtUp
    return ok({ ...caughtUp.value, isIndexing: isIndexing || caughtUp.value.isRevalidating })
  }

  async #find(scope: Scope, request: VersionRequest): Answer<FoundVersion> {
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
      if (content.files.length + content.others.length > 0)
        return ok({ origin, own: { groupId, artifactId, version }, content })
    }
    return err(notHere(name))
  }

  /** Takes the analysis from the index if neither the version's files nor its inputs have changed. */
  async #analysisOf({ origin, own, content }: FoundVersion, caller?: Principal): Promise<Analysis> {
    const { inventories, refresh } = this.#parts
    const { store: index } = this.index
    const key = { repository: origin.name, artifactDirectory: artifactDirectoryOf(own) }
    const libraries = new StoredLibraries(this.#parts, { origin, caller })
    const entry = await index.version(key, own.version)
    if (entry !== undefined && isEntryFor(entry, content) && !entry.isOpen) {
      const indexed = await index.analysis(key, own.version, entry)
      if (indexed !== undefined && (await areCurrent(libraries, indexed.inputs))) return indexed
    }
    if (entry?.hasInventories) inventories.remember(await index.inventories(key, own.version))
    await refresh()
    const work = async () => {
      const { subject } = await subjectOf(this.#parts, own, content)
      return (await analyse({ libraries, inventories }, subject)).analysis
    }
    return this.#withLibraries(work, libraries)
  }

  /** Analyses a version as if it ran alone, so that its POM only helps to identify what it bundles. */
  async #ownAnalysisOf({ origin, own, content }: FoundVersion, caller?: Principal) {
    const { inventories, refresh } = this.#parts
    const libraries = new StoredLibraries(this.#parts, { origin, caller })
    await refresh()
    const work = async () => {
      const { subject } = await subjectOf(this.#parts, own, content)
      // Its other gaps and its SBOMs concern the dependencies.
      const gaps = (subject.gaps ?? []).filter(({ weight }) => weight === 'aborted')
      const alone = { ...subject, classPath: [], sboms: [], gaps }
      return (await analyse({ libraries, inventories }, alone)).analysis
    }
    return this.#withLibraries(work, libraries)
  }

  async #withLibraries<T extends object>(
    work: (libraries: StoredLibraries) => Promise<T>,
    libraries = new StoredLibraries(this.#parts),
  ) {
    const done = await this.#turns.take(() => work(libraries))
    if (done !== undefined) return done
    throw new ReadFailure(refusal('unavailable', 'Too many jars are being analysed. Try again.'))
  }

  /** As on an artifact's page, where it runs is shown to those who may deploy it. */
  #maySee(principal: Principal, { blueprint, jar }: RunningBuild): boolean {
    const { groupId, artifactId } = gavOf(jar)
    const mayDeploy = ({ name: repository }: { name: string }) =>
      principal.may('deploy', { repository, groupId, artifactId })
    return principal.releases === blueprint || this.#parts.repositories.hosted().some(mayDeploy)
  }
}

/** Words the gaps so that they hold for a hidden file as for a missing one. */
function checkedBy(caller: Principal, analysis: Analysis): Contents {
  const contents = visibleTo(caller, analysis)
  if (caller.may('read')) return contents
  const gaps = contents.gaps.map((gap) =>
    gap.replace('not here', 'not here, or you do not have permission to read it'),
  )
  return { ...contents, gaps }
}

/** The largest file without a classifier, unless it only describes the version. */
function mainFileOf(files: readonly VersionFile[]): Contents['file'] {
  const [main] = newestBuild(files)
    .filter(({ layout }) => !layout.coordinates.classifier && layout.signatureOf === undefined)
    .filter(({ layout }) => !['pom', 'module'].includes(layout.coordinates.extension))
    .sort((a, b) => b.stored.record.sizeBytes - a.stored.record.sizeBytes)
  if (main === undefined) return undefined
  const { sha1, sha256 } = main.stored.record.sums
  return { extension: main.layout.coordinates.extension, sha1, sha256 }
}
