import type { Pace } from '../../../base/pace.ts'
import { ok, type Result } from '../../../base/result.ts'
import { isUnknown, type Need, rangeOf } from '../../dependencies/needs.ts'
import type { ResolverParts } from '../../dependencies/resolver.ts'
import {
  type Needed,
  type Needs,
  reasonOf,
  StoredNeeds,
  type StoredVersion,
} from '../../dependencies/stored-needs.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { baseVersionOf } from '../../model/version.ts'
import { artifactDirectoryOf, idsOf, UNINDEXED } from '../../policy/access/scope.ts'
import { type StageStore, stagesUnderWay } from '../../repositories/stage-store.ts'
import type { Amount } from '../../store/entry-move.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import {
  allDirectoriesIn,
  flatMapAhead,
  type ListedDirectory,
  mapAhead,
} from '../../store/read-ahead.ts'
import type { Entry } from '../../store/store.ts'
import type { Stream } from '../../store/walk.ts'
import { readWholeVersion, wholeVersionsIn } from '../../store/whole-versions.ts'
import { isFollowed, readNeedFilter } from './need-filter.ts'
import { NeedsCache, type NeedsCacheParts } from './needs-cache.ts'

export type CandidatesParts = ResolverParts &
  NeedsCacheParts & { readonly stageStore: StageStore; readonly pace: Pace }

/** With its records, as they were just read. */
type Staying = StoredVersion & { readonly entries: readonly Entry[] }

/** With `build`, that one build of a SNAPSHOT instead of its newest. */
type User = StoredVersion & { readonly build?: string }

/** Versions that one run takes, whose names are in memory: some 60 MB. The next takes the rest. */
const VERSIONS_MAX = 500_000

/** Needs that are remembered as followed. Beyond it some are followed again. */
const FOLLOWED_MAX = 100_000

const NONE: Result<readonly StoredVersion[], never> = ok([])

/** The versions that a clean-up takes from a repository: those that nothing needs that stays. */
export class Candidates {
  readonly #parts: CandidatesParts
  readonly #repository: string
  readonly #onNeeded: (needed: Needed) => void
  readonly #stored: StoredNeeds
  readonly #byArtifact = new Map<string, Map<string, Amount>>()
  /** The SNAPSHOT versions that may lose old builds, by `g:a:v`. */
  readonly #withSurplus = new Map<string, StoredVersion>()
  /** Why builds of these versions stay, by their timestamped `g:a:v`. */
  readonly #neededBuilds = new Map<string, string>()
  /** Needs that have kept their versions. Candidates only get fewer, so they would keep no more. */
  readonly #met = new Set<string>()
  /** Needs that were looked for among the copies of upstreams. */
  readonly #followed = new Set<string>()
  #siteByVersion: ReadonlyMap<string, string> = new Map()
  /** Present during `keepNeeded`. */
  #cache: NeedsCache | undefined
  #count = 0
  #isFull = false
  /** The first POM that could not be read completely. */
  #fault: string | undefined

  constructor(parts: CandidatesParts, repository: string, onNeeded: (needed: Needed) => void) {
    this.#parts = parts
    this.#repository = repository
    this.#onNeeded = onNeeded
    this.#stored = new StoredNeeds(parts)
  }

  /** These versions stay, since closed sites need them. Call it before `add`. */
  spare(siteByVersion: ReadonlyMap<string, string>): void {
    this.#siteByVersion = siteByVersion
  }

  /** Adds a version that no rule keeps. */
  add(artifactDirectory: string, version: string, amount: Amount): void {
    const artifact = versionName(artifactDirectory, version)
    const site = this.#siteByVersion.get(artifact)
    if (site !== undefined) {
      this.#onNeeded({ artifact, reason: `recorded for the site ${site}` })
      return
    }
    this.#isFull ||= this.#count >= VERSIONS_MAX
    if (this.#isFull) return
    const versions = this.#byArtifact.get(artifactDirectory) ?? new Map<string, Amount>()
    this.#byArtifact.set(artifactDirectory, versions.set(version, amount))
    this.#count += 1
  }

  /** Adds a SNAPSHOT version that may have more builds than the repository keeps. */
  addSurplus(artifactDirectory: string, version: string): void {
    this.#isFull ||= this.#withSurplus.size >= VERSIONS_MAX
    if (this.#withSurplus.size >= VERSIONS_MAX) return
    const stored = { repository: this.#repository, artifactDirectory, version }
    this.#withSurplus.set(versionName(artifactDirectory, version), stored)
  }

  /** The versions of `addSurplus` that are not taken as a whole. */
  get withSurplus(): readonly StoredVersion[] {
    return [...this.#withSurplus.values()].filter(
      (it) => !this.has(it.artifactDirectory, it.version),
    )
  }

  /** Returns why the build with this timestamped `g:a:v` is needed. Call it after `keepNeeded`. */
  reasonToKeepBuild(artifact: string): string | undefined {
    const site = this.#siteByVersion.get(artifact)
    return site === undefined ? this.#neededBuilds.get(artifact) : `recorded for the site ${site}`
  }

  get #isEmpty(): boolean {
    return this.#count === 0 && this.#withSurplus.size === 0
  }

  has(artifactDirectory: string, version: string): boolean {
    return this.#byArtifact.get(artifactDirectory)?.has(version) === true
  }

  /** By the directory of the artifact, and then by version. */
  get byArtifact(): ReadonlyMap<string, ReadonlyMap<string, Amount>> {
    return this.#byArtifact
  }

  get warnings(): readonly string[] {
    const warnings = this.#isFull
      ? [`One run removes at most ${VERSIONS_MAX} versions. The next run continues with the rest.`]
      : []
    if (this.#fault === undefined) return warnings
    return [
      ...warnings,
      `Some dependencies of the kept versions could not be determined. ${this.#fault}.`,
    ]
  }

  /**
   * Leaves out what the versions need that stay in any hosted repository or stage. Gives a value
   * after each of them, for as long as anything is left to take.
   */
  async *keepNeeded(): Stream<void> {
    if (this.#isEmpty) return
    const filter = await readNeedFilter(this.#parts)
    if (!filter.ok) return yield filter
    const cache = new NeedsCache(this.#parts, this.#stored, filter.value)
    this.#cache = cache
    try {
      yield* this.#keepNeedsOfStaying()
    } finally {
      this.#cache = undefined
      await cache.flush()
    }
  }

  async *#keepNeedsOfStaying(): Stream<void> {
    const read = async (user: Staying) => {
      const needs = await this.#needsOf(user, user.entries)
      return needs.ok ? ok({ user, needs: needs.value }) : needs
    }
    const stages = await stagesUnderWay(this.#parts)
    if (!stages.ok) return yield stages
    this.#stored.addStages(stages.value)
    // Stages come first: one that is published meanwhile is then found in its destination.
    for (const { name } of [...stages.value, ...this.#parts.repositories.hosted()]) {
      if (this.#isEmpty) return
      const directories = allDirectoriesIn(this.#parts.tree, name)
      const staying = flatMapAhead(directories, (each) => this.#stayingIn(each))
      for await (const found of mapAhead(staying, read)) {
        if (this.#isEmpty) return
        const kept = found.ok ? await this.#keepAll(found.value.user, found.value.needs) : found
        if (!kept.ok) return yield kept
        yield kept
      }
    }
  }

  /** Leaves out a version after all, and what it needs, directly or through others. */
  async keep(artifactDirectory: string, version: string): Promise<Result<void, Refusal>> {
    if (this.#byArtifact.get(artifactDirectory)?.delete(version)) this.#count -= 1
    const user = { repository: this.#repository, artifactDirectory, version }
    const needs = await this.#stored.of(user)
    return needs.ok ? this.#keepAll(user, needs.value) : needs
  }

  async #needsOf(user: User, entries?: readonly Entry[]): Promise<Result<Needs, Refusal>> {
    await this.#parts.pace.pause()
    const { repository, artifactDirectory, version, build } = user
    if (build !== undefined) return this.#needsOfBuild(user, build)
    // The search index deletes cache entries with their versions, and it does not cover stages.
    const isIndexed = repository !== UNINDEXED && this.#parts.repositories.find(repository).ok
    if (this.#cache === undefined || !isIndexed) return this.#stored.of(user, entries)
    const key = { repository, artifactDirectory }
    const records = entries ? ok(entries) : await readWholeVersion(this.#parts, key, version)
    return records.ok ? this.#cache.of(user, records.value) : records
  }

  async #needsOfBuild(user: StoredVersion, build: string): Promise<Result<Needs, Refusal>> {
    const { repository, artifactDirectory, version } = user
    const stem = `${artifactDirectory}/${version}/${idsOf(artifactDirectory).artifactId}-${build}.`
    const partitionKey = partitionKeyOf(repository, artifactDirectory)
    const own = await this.#parts.store.scan(partitionKey, stem, (entry) => entry)
    return own.ok ? this.#stored.of(user, own.value.entries) : own
  }

  async *#stayingIn(directory: ListedDirectory): Stream<Staying> {
    const { repository, artifactDirectory } = directory
    for await (const found of wholeVersionsIn(this.#parts, directory)) {
      if (!found.ok) return yield found
      const { version, files: entries } = found.value
      const goes = repository === this.#repository && this.has(artifactDirectory, version)
      if (!goes) yield ok({ repository, artifactDirectory, version, entries })
    }
  }

  async #keepAll(first: StoredVersion, itsNeeds: Needs): Promise<Result<void, Refusal>> {
    for (const names of [this.#met, this.#followed]) if (names.size > FOLLOWED_MAX) names.clear()
    const proxies = this.#parts.repositories.proxies().map(({ name }) => name)
    const left: User[] = [first]
    for (let user = left.pop(); user !== undefined; user = left.pop()) {
      const found = user === first ? ok(itsNeeds) : await this.#needsOf(user)
      if (!found.ok) return found
      const { needs, fault } = found.value
      const isHosted = !proxies.includes(user.repository)
      if (fault && isHosted)
        this.#fault ??= `For ${versionName(user.artifactDirectory, user.version)}, ${fault}`
      for (const need of isHosted ? needs : needs.filter(({ isTransitive }) => isTransitive)) {
        // Most needs of a POM with a large BOM concern nothing here, and are not waited for.
        const kept = this.#byArtifact.get(artifactDirectoryOf(need))?.size
          ? await this.#keepMeant(need, user, fault !== undefined)
          : NONE
        if (!kept.ok) return kept
        const copy = isFollowed(need) ? await this.#copyOf(need, proxies) : NONE
        if (!copy.ok) return copy
        for (const each of kept.value) left.push(each)
        left.push(...copy.value, ...this.#keepBuild(need, user))
      }
    }
    return ok(undefined)
  }

  /** Keeps the one build that a need names, and returns it the first time. */
  #keepBuild(need: Need, user: StoredVersion): readonly User[] {
    const build = need.build ?? need.version
    if (this.#withSurplus.size === 0 || baseVersionOf(build) === build) return []
    const artifactDirectory = artifactDirectoryOf(need)
    const stored = this.#withSurplus.get(versionName(artifactDirectory, baseVersionOf(build)))
    const artifact = versionName(artifactDirectory, build)
    if (stored === undefined || this.#neededBuilds.has(artifact)) return []
    this.#neededBuilds.set(artifact, `${reasonOf(need, user)} in ${user.repository}`)
    return [{ ...stored, build }]
  }

  /** Leaves out the versions that meet a need, and resolves with them. */
  async #keepMeant(
    need: Need,
    user: StoredVersion,
    hasFault: boolean,
  ): Promise<Result<readonly StoredVersion[], Refusal>> {
    const artifactDirectory = artifactDirectoryOf(need)
    const versions = this.#byArtifact.get(artifactDirectory)
    if (versions === undefined) return NONE
    // The POM that could not be read may name any version.
    const isAny = hasFault && isUnknown(need.version)
    const name = `${user.repository}:${isAny}:${artifactDirectory}:${need.version}`
    if (this.#met.has(name)) return NONE
    this.#met.add(name)
    const meant = isAny
      ? ok([...versions.keys()])
      : await this.#versionsMeant(artifactDirectory, need.version)
    if (!meant.ok) return meant
    const kept: StoredVersion[] = []
    for (const version of meant.value.filter((each) => versions.has(each))) {
      // A release that was promoted with its parent does not hold the parent's copy in staging.
      const isElsewhere = user.repository !== this.#repository
      const own = isElsewhere
        ? await this.#stored.has({ ...user, artifactDirectory, version })
        : ok(false)
      if (!own.ok) return own
      if (own.value || !versions.delete(version)) continue
      this.#count -= 1
      const whose = `${reasonOf(need, user)} in ${user.repository}`
      const reason = isAny ? `${whose}, in an unknown version` : whose
      this.#onNeeded({ artifact: versionName(artifactDirectory, version), reason })
      kept.push({ repository: this.#repository, artifactDirectory, version })
    }
    return ok(kept)
  }

  async #versionsMeant(
    artifactDirectory: string,
    version: string,
  ): Promise<Result<readonly string[], Refusal>> {
    if (rangeOf(version) === undefined) return ok([version])
    const usable = await this.#stored.usable({ repository: this.#repository, artifactDirectory })
    return usable.ok ? ok(usable.value.chosenFor(version)) : usable
  }

  /** A dependency from an upstream may need hosted versions too. Each is given once. */
  async #copyOf(
    need: Need,
    proxies: readonly string[],
  ): Promise<Result<readonly StoredVersion[], Refusal>> {
    const artifactDirectory = artifactDirectoryOf(need)
    const name = `${artifactDirectory}:${need.version}`
    if (this.#followed.has(name)) return NONE
    this.#followed.add(name)
    for (const repository of proxies) {
      const copy = { repository, artifactDirectory, version: need.version }
      const isThere = await this.#stored.has(copy)
      if (!isThere.ok) return isThere
      if (isThere.value) return ok([copy])
    }
    return NONE
  }
}
