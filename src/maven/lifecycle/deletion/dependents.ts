/** Finds the applications, stored releases and open stages that need what a delete removes. */
import type { Pace } from '../../../base/pace.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { AdminCall, Principal } from '../../../slice/index.ts'
import { parseSliceGav } from '../../advisories/contents/names.ts'
import { isUnknown, type Need } from '../../dependencies/needs.ts'
import type { ResolverParts } from '../../dependencies/resolver.ts'
import { type Needed, type Needs, reasonOf, StoredNeeds } from '../../dependencies/stored-needs.ts'
import { artifactDirectoryOf, idsOf } from '../../model/artifact-ids.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import { isSnapshot } from '../../model/version.ts'
import { artifactAt } from '../../policy/access/group-id.ts'
import { accountOf, type HostedRepository } from '../../repositories/repository.ts'
import { listActiveStages, type StageStore } from '../../repositories/stage-store.ts'
import { mapAhead } from '../../store/read-ahead.ts'
import { decodeRecord } from '../../store/record.ts'
import type { Entry } from '../../store/store.ts'
import type { DeleteTarget } from '../../write/trash/delete-target.ts'
import { type ReadVersion, streamVersionsIn } from '../cleanup/kept-versions.ts'
import { prefixOf, readPrefixes } from '../cleanup/need-filter.ts'
import { NeedsCache, type NeedsCacheParts } from '../cleanup/needs-cache.ts'
import { UnreadablePoms } from '../cleanup/unreadable-poms.ts'
import { DeletedVersions } from './deleted-versions.ts'

export type DependentsParts = ResolverParts &
  NeedsCacheParts & { readonly stageStore: StageStore; readonly pace: Pace }

type Call = Pick<AdminCall, 'principal' | 'progress'>

/** The search ends at this many dependents, since nobody reads a longer list. */
const LISTED_MAX = 1_000

/** Releases between two progress reports, so that a quick check reports nothing. */
const PROGRESS_STEP = 500

const HIDDEN_REASON = 'needed by something that you may not see'

export async function findDependents(
  parts: DependentsParts,
  { repository, selectors }: DeleteTarget,
  call: Call,
): Promise<Result<readonly Needed[], Refusal>> {
  const none = ok([])
  // The next build fetches a cached file again.
  if (repository.type === 'proxy' && !repository.offline) return none
  const stored = new StoredNeeds(parts)
  const deleted = new DeletedVersions(parts, stored, repository)
  for (const selector of selectors) {
    const added = await deleted.add(selector)
    if (!added.ok) return added
  }
  if (deleted.byArtifact.size === 0) return none
  return new DependentSearch(parts, { stored, deleted, call }).run()
}

/**
 * Returns a test for the needs that the version with these files cannot do without. A library
 * inherits its parent's managed versions, but its consumers do not use them.
 */
export function isNeededBy(files: readonly Entry[]): (need: Need) => boolean {
  const isParentOrBom = files.some(({ value }) => decodeRecord(value).packaging === 'pom')
  return ({ role }) => isParentOrBom || role !== 'managed dependency'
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
  #readCount = 0

  constructor(parts: DependentsParts, search: Search) {
    this.#parts = parts
    this.#search = search
  }

  async run(): Promise<Result<readonly Needed[], Refusal>> {
    const parts = this.#parts
    const { stored, deleted } = this.#search
    const running = await this.#addApplications()
    if (!running.ok) return running
    const stages = await listActiveStages(parts)
    if (!stages.ok) return stages
    stored.addStages(stages.value)
    const prefixes = await readPrefixes(parts)
    if (!prefixes.ok) return prefixes
    // The files of an offline proxy may be outside the hosted prefixes.
    const ofDeleted = Array.from(deleted.byArtifact.keys(), prefixOf)
    const cache = new NeedsCache(parts, stored, new Set([...prefixes.value, ...ofDeleted]))
    const hosted = parts.repositories.hosted().filter(({ versions }) => versions !== 'snapshot')
    try {
      // Stages come first, so that one published meanwhile is found in its destination.
      for (const origin of [...stages.value, ...hosted]) {
        const added = await this.#addReleasesIn(origin, cache)
        if (!added.ok) return added
      }
    } finally {
      await cache.flush()
    }
    return ok([...this.#needed.values()])
  }

  #add(artifact: string, reason: string): void {
    if (this.#needed.size < LISTED_MAX)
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

  async #addReleasesIn(
    origin: HostedRepository,
    cache: NeedsCache,
  ): Promise<Result<void, Refusal>> {
    const { deleted, call } = this.#search
    const read = async (release: ReadVersion) => {
      if (isSnapshot(release.version) || deleted.has(release)) return ok(undefined)
      await this.#parts.pace.pause()
      const needs = await cache.of(release, release.entries)
      return needs.ok ? ok({ release, needs: needs.value }) : needs
    }
    for await (const found of mapAhead(streamVersionsIn(this.#parts, origin.name), read)) {
      if (!found.ok) return found
      if (this.#needed.size >= LISTED_MAX) break
      if (found.value === undefined) continue
      const done = ++this.#readCount
      if (done % PROGRESS_STEP === 0) call.progress({ message: 'looking for dependents', done })
      const { release, needs } = found.value
      const lost = await this.#findLost(release, needs, origin)
      if (!lost.ok) return lost
      const target = {
        repository: accountOf(origin).name,
        ...artifactAt(release.artifactDirectory),
      }
      for (const [artifact, reason] of lost.value) {
        this.#add(artifact, call.principal.may('read', target) ? reason : HIDDEN_REASON)
      }
    }
    return ok(undefined)
  }

  /**
   * Returns the deleted `g:a:v` that a release needs, each with a reason. What its POMs do not tell
   * counts as needed, as in a cleanup.
   */
  async #findLost(
    release: ReadVersion,
    { lists, fault, unreadable }: Needs,
    origin: HostedRepository,
  ): Promise<Result<ReadonlyMap<string, string>, Refusal>> {
    const { deleted } = this.#search
    const reasons = new Map<string, string>()
    const add = (names: readonly string[], reason: string) => {
      for (const name of names) if (!reasons.has(name)) reasons.set(name, reason)
    }
    const related = lists.flatMap((list) => list.filter((each) => deleted.mayInclude(each)))
    for (const need of related.length > 0 ? related.filter(isNeededBy(release.entries)) : []) {
      const reason = `${reasonOf(need, release)} in ${origin.name}`
      if (fault !== undefined && isUnknown(need.groupId)) {
        const names = deleted.namesIn((each) => idsOf(each).artifactId === need.artifactId)
        add(names, `${reason}, in an unknown group`)
      } else if (fault !== undefined && isUnknown(need.version)) {
        const names = deleted.namesIn((each) => each === artifactDirectoryOf(need))
        add(names, `${reason}, in an unknown version`)
      } else {
        const lost = await deleted.findLost(need, origin)
        if (!lost.ok) return lost
        if (lost.value !== undefined) add([lost.value], reason)
      }
    }
    if (unreadable === undefined) return ok(reasons)
    const poms = new UnreadablePoms()
    const searched = await poms.add(this.#parts.store, release, unreadable)
    if (!searched.ok) return searched
    for (const directory of deleted.byArtifact.keys()) {
      const reason = poms.reasonToKeep(directory)
      if (reason !== undefined)
        add(
          deleted.namesIn((each) => each === directory),
          reason,
        )
    }
    return ok(reasons)
  }
}
