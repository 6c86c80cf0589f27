/** Finds the applications, stored releases and open stages that need what a delete removes. */
import type { Pace } from '../../../base/pace.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { AdminCall, Hosting, Principal } from '../../../slice/index.ts'
import { parseSliceGav } from '../../advisories/contents/names.ts'
import type { ResolverParts } from '../../dependencies/resolver.ts'
import { type Needed, reasonOf, StoredNeeds } from '../../dependencies/stored-needs.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { artifactAt } from '../../policy/access/group-id.ts'
import { accountOf, type HostedRepository } from '../../repositories/repository.ts'
import { listActiveStages, type StageStore } from '../../repositories/stage-store.ts'
import type { SearchParts } from '../../search/search.ts'
import type { SearchIndex } from '../../search/search-index.ts'
import type { Stream } from '../../store/walk.ts'
import type { DeleteTarget } from '../../write/trash/delete-target.ts'
import type { Dependents } from '../../write/trash/trash-admin.ts'
import { DeletedVersions } from './deleted-versions.ts'
import { allReleasesIn, indexedReleases, type Release } from './possible-dependents.ts'

export type DependentsParts = ResolverParts & {
  readonly stageStore: StageStore
  readonly hosting: Hosting
  readonly pace: Pace
  readonly search: Pick<SearchParts, 'space' | 'catalog'>
  readonly index: Pick<SearchIndex, 'isComplete'>
}

type Call = Pick<AdminCall, 'principal' | 'progress'>

/**
 * Number of versions up to which all POMs are read, which takes a few seconds. On a larger server,
 * the search index chooses the POMs to read.
 */
const FULLY_READ_VERSIONS_MAX = 2_000

/** The search ends at this many dependents, since nobody reads a longer list. */
const LISTED_MAX = 1_000

/** Releases between two progress reports, so that a quick check reports nothing. */
const PROGRESS_STEP = 500

const HIDDEN_REASON = 'needed by something that you may not see'

const STILL_INDEXING = 'The search index is being updated. Try again in a few minutes.'

const PARTLY_READ =
  'On a server of this size, plugins and the versions that older BOMs manage are not checked.'

export async function findDependents(
  parts: DependentsParts,
  { repository, selectors }: DeleteTarget,
  call: Call,
  fullyReadVersionsMax = FULLY_READ_VERSIONS_MAX,
): Promise<Result<Dependents, Refusal>> {
  const none = ok({ needed: [], warnings: [] })
  // The next build fetches a cached file again.
  if (repository.type === 'proxy' && !repository.offline) return none
  const stored = new StoredNeeds(parts)
  const deleted = new DeletedVersions(parts, stored, repository)
  for (const selector of selectors) {
    const added = await deleted.add(selector)
    if (!added.ok) return added
  }
  if (deleted.byArtifact.size === 0) return none
  return new DependentSearch(parts, { stored, deleted, call }).run(fullyReadVersionsMax)
}

type Search = {
  readonly stored: StoredNeeds
  readonly deleted: DeletedVersions
  readonly call: Call
}

class DependentSearch {
  readonly #parts: DependentsParts
  readonly #search: Search
  readonly #needed = new Map<string, Needed>()
  /** A warning about the first release whose POM is unreadable. */
  #unread: string | undefined
  #readCount = 0

  constructor(parts: DependentsParts, search: Search) {
    this.#parts = parts
    this.#search = search
  }

  async run(fullyReadVersionsMax: number): Promise<Result<Dependents, Refusal>> {
    const parts = this.#parts
    const { stored, deleted } = this.#search
    const running = await this.#addApplications()
    if (!running.ok) return running
    const stages = await listActiveStages(parts)
    if (!stages.ok) return stages
    stored.addStages(stages.value)
    const hosted = parts.repositories.hosted().filter(({ versions }) => versions !== 'snapshot')
    const names = new Set(hosted.map(({ name }) => name))
    const artifacts = await parts.search.catalog.select(({ repository }) => names.has(repository))
    if (!artifacts.ok) return artifacts
    const versionCount = artifacts.value.reduce((sum, { versions }) => sum + versions, 0)
    const isLarge = versionCount > fullyReadVersionsMax
    const isIndexing = isLarge && !(await parts.index.isComplete())
    // Stages come first, so that one published meanwhile is found in its destination.
    const read = isLarge ? stages.value : [...stages.value, ...hosted]
    const streams = read.map(({ name }) => allReleasesIn(parts, name))
    if (isLarge) streams.push(indexedReleases(parts, deleted, artifacts.value))
    const origins = new Map([...stages.value, ...hosted].map((each) => [each.name, each]))
    for (const releases of streams) {
      const added = await this.#addReleases(releases, origins)
      if (!added.ok) return added
    }
    return ok({
      needed: [...this.#needed.values()],
      unchecked: isIndexing ? STILL_INDEXING : undefined,
      warnings: [this.#unread ?? [], isLarge ? PARTLY_READ : []].flat(),
    })
  }

  #add(artifact: string, reason: string): void {
    this.#needed.set(`${artifact} ${reason}`, { artifact, reason })
  }

  async #addApplications(): Promise<Result<void, Refusal>> {
    const { hosting } = this.#parts
    const { deleted, call } = this.#search
    const jars = await hosting.runningJars()
    if (!jars.ok) return err(storeRefusal(jars.error))
    const builds = await hosting.runningBuilds()
    if (!builds.ok) return err(storeRefusal(builds.error))
    const uses = [
      ...jars.value.map((jar) => ({ ...jar, used: jar.artifact })),
      ...builds.value.flatMap(({ blueprint: name, jar: { artifact }, classPath = [] }) =>
        classPath.map((library) => ({ kind: 'blueprint', name, artifact, used: library.artifact })),
      ),
    ]
    for (const { kind, name, artifact, used } of uses) {
      const lost = await deleted.findLost(parseSliceGav(used))
      if (!lost.ok) return lost
      if (lost.value === undefined) continue
      const user = `the ${kind === 'service' ? 'service' : 'application'} ${name}`
      const isVisible = this.#maySeeApplication(call.principal, name, artifact)
      this.#add(lost.value, isVisible ? `used by ${user}` : HIDDEN_REASON)
    }
    return ok(undefined)
  }

  #maySeeApplication(principal: Principal, name: string, artifact: string): boolean {
    const { groupId, artifactId } = parseSliceGav(artifact)
    const mayDeploy = ({ name: repository }: HostedRepository) =>
      principal.may('deploy', { repository, groupId, artifactId })
    return principal.releases === name || this.#parts.repositories.hosted().some(mayDeploy)
  }

  async #addReleases(
    releases: Stream<Release>,
    origins: ReadonlyMap<string, HostedRepository>,
  ): Promise<Result<void, Refusal>> {
    const { deleted, call } = this.#search
    for await (const release of releases) {
      if (!release.ok) return release
      if (this.#needed.size >= LISTED_MAX) break
      const origin = origins.get(release.value.repository)
      if (origin === undefined || deleted.has(release.value)) continue
      await this.#parts.pace.pause()
      const done = ++this.#readCount
      if (done % PROGRESS_STEP === 0) call.progress({ message: 'looking for dependents', done })
      const added = await this.#addRelease(release.value, origin)
      if (!added.ok) return added
    }
    return ok(undefined)
  }

  async #addRelease(release: Release, origin: HostedRepository): Promise<Result<void, Refusal>> {
    const { stored, deleted, call } = this.#search
    const { artifactDirectory, version, files } = release
    const found = await stored.of(release, files)
    if (!found.ok) return found
    const target = { repository: accountOf(origin).name, ...artifactAt(artifactDirectory) }
    const isVisible = call.principal.may('read', target)
    const { lists, fault } = found.value
    // A missing POM is normal: often nobody has fetched an upstream parent yet.
    if (isVisible && fault !== undefined && fault.missing === undefined) {
      this.#unread ??= `The dependency list of ${versionName(artifactDirectory, version)} may be incomplete: ${fault.detail}.`
    }
    // A library inherits its parent's managed versions, but its consumers do not use them.
    const isParentOrBom = files.some(
      (file) => this.#parts.store.decode(file).record.packaging === 'pom',
    )
    const named = new Set<string>()
    for (const need of lists.flatMap((list) => list.filter((each) => deleted.mayInclude(each)))) {
      if (need.role === 'managed dependency' && !isParentOrBom) continue
      const lost = await deleted.findLost(need, origin)
      if (!lost.ok) return lost
      if (lost.value === undefined || named.has(lost.value)) continue
      named.add(lost.value)
      this.#add(
        lost.value,
        isVisible ? `${reasonOf(need, release)} in ${origin.name}` : HIDDEN_REASON,
      )
    }
    return ok(undefined)
  }
}
