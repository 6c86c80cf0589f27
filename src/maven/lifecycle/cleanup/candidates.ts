import type { Pace } from '../../../base/pace.ts'
import { ok, type Result } from '../../../base/result.ts'
import {
  buildsNamedBy,
  isResolved,
  isUnknown,
  type Need,
  rangeOf,
} from '../../dependencies/needs.ts'
import type { ResolverParts } from '../../dependencies/resolver.ts'
import {
  type Needed,
  type Needs,
  reasonOf,
  StoredNeeds,
  type StoredVersion,
} from '../../dependencies/stored-needs.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { baseVersionOf, isSnapshot } from '../../model/version.ts'
import { listActiveStages, type StageStore } from '../../repositories/stage-store.ts'
import type { Amount } from '../../store/entry-move.ts'
import { mapAhead } from '../../store/read-ahead.ts'
import type { Entry } from '../../store/store.ts'
import type { Stream } from '../../store/walk.ts'
import { readWholeVersion } from '../../store/whole-versions.ts'
import { type Dependent, IndirectPoms, VISITED_NEEDS_MAX } from './indirect-poms.ts'
import {
  type ReadVersion,
  restoredBuildsOf,
  type SelectChanged,
  streamHostedVersions,
} from './kept-versions.ts'
import { readPrefixes } from './need-filter.ts'
import { NeededBuilds } from './needed-builds.ts'
import { NeedsCache, type NeedsCacheParts } from './needs-cache.ts'

export type CandidatesParts = ResolverParts &
  NeedsCacheParts & { readonly stageStore: StageStore; readonly pace: Pace }

/**
 * Limit on the versions that one run removes, and separately on the versions whose builds it trims.
 * This many names take about 60 MB of memory. The next run handles the rest.
 */
const VERSIONS_MAX = 500_000

const NO_VERSIONS: Result<readonly StoredVersion[], never> = ok([])

/**
 * The versions that a cleanup will remove from a repository. A candidate that a kept version needs
 * is kept too, and is then no longer a candidate.
 */
export class Candidates {
  readonly #parts: CandidatesParts
  readonly #repository: string
  readonly #onNeeded: (needed: Needed) => void
  readonly #storedNeeds: StoredNeeds
  readonly #byArtifact = new Map<string, Map<string, Amount>>()
  /** The SNAPSHOT versions that may have surplus builds, by `g:a:v`. */
  readonly #withSurplus = new Map<string, StoredVersion>()
  readonly #neededBuilds: NeededBuilds
  /**
   * Needs that have already been applied. The candidates only shrink, so applying a need again
   * would keep nothing more.
   */
  readonly #appliedNeeds = new Set<string>()
  /** The same for whole lists, by the repository of the dependent and by whether it has a fault. */
  readonly #appliedLists = new Map<string, WeakSet<readonly Need[]>>()
  readonly #indirect: IndirectPoms
  #siteByVersion: ReadonlyMap<string, string> = new Map()
  /** The cache of parsed needs. It is set only while `keepNeeded` runs. */
  #cache: NeedsCache | undefined
  #candidateCount = 0
  #isOverLimit = false
  /** The error for the first POM that could not be read completely. */
  #firstPomError: string | undefined

  constructor(
    parts: CandidatesParts,
    repository: string,
    onNeeded: (needed: Needed) => void,
    neededBuilds = new NeededBuilds(),
  ) {
    this.#neededBuilds = neededBuilds
    this.#parts = parts
    this.#repository = repository
    this.#onNeeded = onNeeded
    this.#storedNeeds = new StoredNeeds(parts)
    this.#indirect = new IndirectPoms(parts.repositories, this.#storedNeeds)
  }

  /** Protects the versions that air-gapped sites need. Must be called before `add`. */
  protect(siteByVersion: ReadonlyMap<string, string>): void {
    this.#siteByVersion = siteByVersion
  }

  /** Adds a version that no rule keeps, unless a site needs it or `VERSIONS_MAX` is reached. */
  add(artifactDirectory: string, version: string, amount: Amount): void {
    const artifact = versionName(artifactDirectory, version)
    const site = this.#siteByVersion.get(artifact)
    if (site !== undefined) {
      this.#onNeeded({ artifact, reason: `recorded for the site ${site}` })
      return
    }
    this.#isOverLimit ||= this.#candidateCount >= VERSIONS_MAX
    if (this.#isOverLimit) return
    const versions = this.#byArtifact.get(artifactDirectory) ?? new Map<string, Amount>()
    this.#byArtifact.set(artifactDirectory, versions.set(version, amount))
    this.#candidateCount += 1
  }

  /** Adds a SNAPSHOT version that may have more builds than the repository's limit. */
  addSurplus(artifactDirectory: string, version: string): void {
    if (this.#withSurplus.size >= VERSIONS_MAX) {
      this.#isOverLimit = true
      return
    }
    const stored = { repository: this.#repository, artifactDirectory, version }
    this.#withSurplus.set(versionName(artifactDirectory, version), stored)
  }

  /** The versions from `addSurplus` that are not being removed entirely. */
  get withSurplus(): readonly StoredVersion[] {
    return [...this.#withSurplus.values()].filter(
      (it) => !this.has(it.artifactDirectory, it.version),
    )
  }

  /** Returns why the build with this timestamped version is needed. Call it after `keepNeeded`. */
  reasonToKeepBuild(artifactDirectory: string, build: string): string | undefined {
    const site = this.#siteByVersion.get(versionName(artifactDirectory, build))
    if (site !== undefined) return `recorded for the site ${site}`
    const named = this.#neededBuilds.of(artifactDirectory, baseVersionOf(build))?.get(build)
    return named ?? this.#neededBuilds.unreadable.reasonToKeep(artifactDirectory)
  }

  get #isEmpty(): boolean {
    return this.#candidateCount === 0 && this.#withSurplus.size === 0
  }

  has(artifactDirectory: string, version: string): boolean {
    return this.#byArtifact.get(artifactDirectory)?.has(version) === true
  }

  /** The candidates by artifact directory, and then by version. */
  get byArtifact(): ReadonlyMap<string, ReadonlyMap<string, Amount>> {
    return this.#byArtifact
  }

  get unreadable(): readonly Needed[] {
    return this.#neededBuilds.unreadable.listed
  }

  get warnings(): readonly string[] {
    const warnings = this.#isOverLimit
      ? [`One run removes at most ${VERSIONS_MAX} versions. The next run continues with the rest.`]
      : []
    if (this.#firstPomError === undefined) return warnings
    return [
      ...warnings,
      `Some dependencies of the kept versions could not be determined. ${this.#firstPomError}.`,
    ]
  }

  /**
   * Keeps the candidates and surplus builds that a kept version in any hosted repository or stage
   * needs. Yields after each kept version, and stops early when nothing is left to remove.
   */
  async *keepNeeded(selectChanged?: SelectChanged): Stream<void> {
    if (this.#isEmpty) return
    const prefixes = await readPrefixes(this.#parts)
    if (!prefixes.ok) return yield prefixes
    const cache = new NeedsCache(this.#parts, this.#storedNeeds, prefixes.value)
    this.#cache = cache
    try {
      yield* this.#scanKeptVersions(selectChanged)
    } finally {
      this.#cache = undefined
      await cache.flush()
    }
  }

  async *#scanKeptVersions(selectChanged: SelectChanged | undefined): Stream<void> {
    const read = async (dependent: ReadVersion) => {
      const { repository, artifactDirectory, version, entries } = dependent
      const isCandidate = repository === this.#repository && this.has(artifactDirectory, version)
      const needs = isCandidate ? ok(undefined) : await this.#readNeeds(dependent, entries)
      return needs.ok ? ok({ dependent, needs: needs.value }) : needs
    }
    const stages = await listActiveStages(this.#parts)
    if (!stages.ok) return yield stages
    this.#storedNeeds.addStages(stages.value)
    const versions = streamHostedVersions(this.#parts, stages.value, selectChanged)
    for await (const found of mapAhead(versions, read)) {
      if (this.#isEmpty) return
      if (!found.ok) return yield found
      const { dependent, needs } = found.value
      if (needs === undefined) continue
      const kept = await this.#keepTransitively(dependent, needs, restoredBuildsOf(dependent))
      if (!kept.ok) return yield kept
      yield kept
    }
    for await (const build of this.#neededBuilds.unreadable.keptBuilds(this.#parts)) {
      if (this.#isEmpty) return
      if (!build.ok) return yield build
      const needs = await this.#readNeeds(build.value)
      const kept = needs.ok ? await this.#keepTransitively(build.value, needs.value) : needs
      if (!kept.ok) return yield kept
      yield kept
    }
  }

  /** Keeps a version, and the candidates that it needs directly or transitively. */
  async keep(artifactDirectory: string, version: string): Promise<Result<void, Refusal>> {
    const wasCandidate = this.#byArtifact.get(artifactDirectory)?.delete(version)
    if (wasCandidate) this.#candidateCount -= 1
    const dependent = { repository: this.#repository, artifactDirectory, version }
    const needs = await this.#storedNeeds.of(dependent)
    return needs.ok ? this.#keepTransitively(dependent, needs.value) : needs
  }

  async #readNeeds(
    dependent: Dependent,
    entries?: readonly Entry[],
  ): Promise<Result<Needs, Refusal>> {
    await this.#parts.pace.pause()
    const { repository, artifactDirectory, version, build } = dependent
    if (build !== undefined) return this.#storedNeeds.ofBuild(dependent, build)
    if (this.#cache === undefined) return this.#storedNeeds.of(dependent, entries)
    const key = { repository, artifactDirectory }
    const records = entries ? ok(entries) : await readWholeVersion(this.#parts, key, version)
    return records.ok ? this.#cache.of(dependent, records.value) : records
  }

  /** Keeps the candidates that `first` needs, directly or through other versions. */
  async #keepTransitively(
    first: StoredVersion,
    firstNeeds: Needs,
    keptBuilds: readonly string[] = [],
  ): Promise<Result<void, Refusal>> {
    if (this.#appliedNeeds.size > VISITED_NEEDS_MAX) this.#appliedNeeds.clear()
    this.#indirect.trim()
    const proxies = this.#parts.repositories.proxies().map(({ name }) => name)
    // An earlier run may have found builds of this version needed before they were stored.
    const builds = this.#neededBuilds.of(first.artifactDirectory, first.version)?.keys() ?? []
    const pending = [...builds, ...keptBuilds].flatMap((build) =>
      this.#indirect.build(first.artifactDirectory, build),
    )
    pending.push(first)
    for (let dependent = pending.pop(); dependent !== undefined; dependent = pending.pop()) {
      const found = dependent === first ? ok(firstNeeds) : await this.#readNeeds(dependent)
      if (!found.ok) return found
      const { lists, fault, unreadable } = found.value
      const isHosted = !proxies.includes(dependent.repository)
      if (isHosted && isSnapshot(dependent.version)) {
        this.#neededBuilds.unreadable.noteSnapshot(dependent)
      }
      if (fault && isHosted && unreadable === undefined) {
        this.#firstPomError ??= `For ${versionName(dependent.artifactDirectory, dependent.version)}, ${fault.detail}`
      }
      const needs = this.#takeUnapplied(lists, `${dependent.repository}:${fault !== undefined}`)
      const relevantNeeds = isHosted ? needs : needs.filter(({ isTransitive }) => isTransitive)
      const guessed = await this.#keepPossibleNeeds(dependent, found.value, relevantNeeds)
      if (!guessed.ok) return guessed
      for (const each of guessed.value) pending.push(each)
      for (const need of relevantNeeds) {
        // Skip the `await` if the artifact has no candidates, as for most needs from a large BOM.
        const kept = this.#byArtifact.get(artifactDirectoryOf(need))?.size
          ? await this.#keepMatching(need, dependent, fault)
          : NO_VERSIONS
        if (!kept.ok) return kept
        const copy = isResolved(need) ? await this.#indirect.cachedCopy(need) : NO_VERSIONS
        if (!copy.ok) return copy
        for (const each of kept.value) pending.push(each)
        pending.push(...copy.value, ...this.#keepBuilds(need, dependent))
        if (need.role === 'parent') this.#neededBuilds.addParent(need, dependent, Boolean(fault))
      }
    }
    return ok(undefined)
  }

  /** Keeps and returns the candidates that a version with a fault may need, by their artifactId. */
  async #keepPossibleNeeds(
    dependent: StoredVersion,
    { fault, unreadable }: Needs,
    needs: readonly Need[],
  ): Promise<Result<readonly StoredVersion[], Refusal>> {
    if (fault === undefined) return NO_VERSIONS
    const poms = this.#neededBuilds.unreadable
    const added = unreadable && (await poms.add(this.#parts.store, dependent, unreadable))
    if (added?.ok === false) return added
    let hasNewNames = added !== undefined
    for (const need of needs.filter(({ groupId }) => isUnknown(groupId))) {
      const reason = `${reasonOf(need, dependent)} in ${dependent.repository}, in an unknown group`
      if (poms.addArtifactId(need.artifactId, reason)) hasNewNames = true
    }
    const kept: StoredVersion[] = []
    for (const [artifactDirectory, versions] of hasNewNames ? this.#byArtifact : []) {
      const reason = versions.size > 0 ? poms.reasonToKeep(artifactDirectory) : undefined
      if (reason === undefined) continue
      for (const version of versions.keys())
        kept.push(this.#keepFor(reason, artifactDirectory, version))
    }
    return ok(kept)
  }

  #keepFor(reason: string, artifactDirectory: string, version: string): StoredVersion {
    this.#byArtifact.get(artifactDirectory)?.delete(version)
    this.#candidateCount -= 1
    this.#onNeeded({ artifact: versionName(artifactDirectory, version), reason })
    return { repository: this.#repository, artifactDirectory, version }
  }

  /** Skips the lists that another module of the same parent has had. */
  #takeUnapplied(lists: Needs['lists'], context: string): readonly Need[] {
    const applied = this.#appliedLists.get(context) ?? new WeakSet()
    this.#appliedLists.set(context, applied)
    const unapplied = lists.filter((list) => !applied.has(list))
    for (const list of unapplied) applied.add(list)
    return unapplied.flat()
  }

  /** Keeps the SNAPSHOT builds that a need names, and returns those whose needs are still unread. */
  #keepBuilds(need: Need, dependent: StoredVersion): readonly Dependent[] {
    this.#neededBuilds.add(need, dependent, (name) => this.#withSurplus.has(name))
    return buildsNamedBy(need).flatMap((it) => this.#indirect.build(artifactDirectoryOf(need), it))
  }

  /** Keeps the candidates that satisfy a need, and returns them. */
  async #keepMatching(
    need: Need,
    dependent: StoredVersion,
    pomError: Needs['fault'],
  ): Promise<Result<readonly StoredVersion[], Refusal>> {
    const artifactDirectory = artifactDirectoryOf(need)
    const versions = this.#byArtifact.get(artifactDirectory)
    if (versions === undefined) return NO_VERSIONS
    // The unreadable POM could define the version as anything, so keep all versions.
    const isAnyVersion = pomError !== undefined && isUnknown(need.version)
    const needKey = `${dependent.repository}:${isAnyVersion}:${artifactDirectory}:${need.version}`
    if (this.#appliedNeeds.has(needKey)) return NO_VERSIONS
    this.#appliedNeeds.add(needKey)
    const matching = isAnyVersion
      ? ok([...versions.keys()])
      : await this.#matchingVersions(artifactDirectory, need.version)
    if (!matching.ok) return matching
    const kept: StoredVersion[] = []
    for (const version of matching.value.filter((each) => versions.has(each))) {
      // A dependent in another repository uses the copy there, if it has one. For example, a
      // release promoted with its parent does not keep the parent's copy in staging.
      const isElsewhere = dependent.repository !== this.#repository
      const hasOwnCopy = isElsewhere
        ? await this.#storedNeeds.has({ ...dependent, artifactDirectory, version })
        : ok(false)
      if (!hasOwnCopy.ok) return hasOwnCopy
      if (hasOwnCopy.value || !versions.has(version)) continue
      const neededAs = `${reasonOf(need, dependent)} in ${dependent.repository}`
      const reason = isAnyVersion ? `${neededAs}, in an unknown version` : neededAs
      kept.push(this.#keepFor(reason, artifactDirectory, version))
    }
    return ok(kept)
  }

  async #matchingVersions(
    artifactDirectory: string,
    version: string,
  ): Promise<Result<readonly string[], Refusal>> {
    if (rangeOf(version) === undefined) return ok([version])
    const usable = await this.#storedNeeds.usable({
      repository: this.#repository,
      artifactDirectory,
    })
    return usable.ok ? ok(usable.value.chosenFor(version)) : usable
  }
}
