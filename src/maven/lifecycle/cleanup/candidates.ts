import { ok, type Result } from '../../../base/result.ts'
import { chosenIn, isUnknown, type Need, rangeOf } from '../../dependencies/needs.ts'
import {
  type Needed,
  reasonOf,
  StoredNeeds,
  type StoredVersion,
} from '../../dependencies/stored-needs.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { artifactDirectoryOf } from '../../policy/access/scope.ts'
import type { DownloadPolicy } from '../../policy/download-policy.ts'
import { filesOf, type VersionFile } from '../../read/stored-versions.ts'
import type { Repositories } from '../../repositories/repository.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { directoriesIn, type Stream, versionsIn } from '../../store/walk.ts'

type CandidatesParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
  readonly policy: DownloadPolicy
}

/** With its files, if they were just read. */
type Staying = StoredVersion & { readonly files?: readonly VersionFile[] }

/** Versions that one run takes, whose names are in memory: some 30 MB. The next takes the rest. */
const VERSIONS_MAX = 500_000

/** Dependencies that are remembered as followed. Beyond it some are followed again. */
const FOLLOWED_MAX = 100_000

/** The versions that a clean-up takes from a repository: those that nothing needs that stays. */
export class Candidates {
  readonly #parts: CandidatesParts
  readonly #repository: string
  readonly #onNeeded: (needed: Needed) => void
  readonly #stored: StoredNeeds
  readonly #byArtifact = new Map<string, Set<string>>()
  readonly #followed = new Set<string>()
  #siteByVersion: ReadonlyMap<string, string> = new Map()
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
  add(artifactDirectory: string, version: string): void {
    const artifact = versionName(artifactDirectory, version)
    const site = this.#siteByVersion.get(artifact)
    if (site !== undefined) {
      this.#onNeeded({ artifact, reason: `recorded for the site ${site}` })
      return
    }
    this.#isFull ||= this.#count >= VERSIONS_MAX
    if (this.#isFull) return
    this.#byArtifact.set(
      artifactDirectory,
      (this.#byArtifact.get(artifactDirectory) ?? new Set<string>()).add(version),
    )
    this.#count += 1
  }

  has(artifactDirectory: string, version: string): boolean {
    return this.#byArtifact.get(artifactDirectory)?.has(version) === true
  }

  get artifactDirectories(): readonly string[] {
    return [...this.#byArtifact.keys()]
  }

  get warnings(): readonly string[] {
    const warnings = this.#isFull ? [`One run takes at most ${VERSIONS_MAX} versions.`] : []
    if (this.#fault === undefined) return warnings
    return [...warnings, `Not all that the kept versions need is known. ${this.#fault}.`]
  }

  /** The versions that stay in all hosted repositories, for as long as any is left to take. */
  async *staying(): Stream<Staying> {
    const { store, tree, repositories } = this.#parts
    for (const { name: repository } of repositories.hosted()) {
      for await (const directory of directoriesIn(tree, repository, '')) {
        if (!directory.ok) return yield directory
        const artifactDirectory = directory.value
        for await (const found of versionsIn(store, repository, artifactDirectory)) {
          if (!found.ok) return yield found
          if (this.#count === 0) return
          const { version } = found.value
          if (version === undefined) continue
          const goes = repository === this.#repository && this.has(artifactDirectory, version)
          if (goes) continue
          const files = filesOf(store, { repository, artifactDirectory }, found.value.files)
          yield ok({ repository, artifactDirectory, version, files })
        }
      }
    }
  }

  /** Leaves out what this version needs, directly or through others. */
  async keepNeedsOf(staying: Staying): Promise<Result<void, Refusal>> {
    if (this.#followed.size > FOLLOWED_MAX) this.#followed.clear()
    const proxies = this.#parts.repositories.proxies().map(({ name }) => name)
    const left = [staying]
    for (let user = left.pop(); user !== undefined; user = left.pop()) {
      const found = await this.#stored.of(user, user.files)
      if (!found.ok) return found
      const { needs, fault } = found.value
      const isHosted = !proxies.includes(user.repository)
      if (fault && isHosted)
        this.#fault ??= `For ${versionName(user.artifactDirectory, user.version)}, ${fault}`
      for (const need of isHosted ? needs : needs.filter(({ isTransitive }) => isTransitive)) {
        const kept = await this.#keep(need, user, fault !== undefined)
        if (!kept.ok) return kept
        const copy = await this.#copyOf(need, proxies)
        if (!copy.ok) return copy
        left.push(...kept.value, ...copy.value)
      }
    }
    return ok(undefined)
  }

  /** Leaves out the versions that meet a need, and resolves with them. */
  async #keep(
    need: Need,
    user: StoredVersion,
    hasFault: boolean,
  ): Promise<Result<readonly StoredVersion[], Refusal>> {
    const artifactDirectory = artifactDirectoryOf(need)
    const versions = this.#byArtifact.get(artifactDirectory)
    if (versions === undefined || versions.size === 0) return ok([])
    // The POM that could not be read may name any version.
    const isAny = hasFault && isUnknown(need.version)
    const meant = isAny
      ? ok([...versions])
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
      if (own.value) continue
      versions.delete(version)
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
    const range = rangeOf(version)
    if (range === undefined) return ok([version])
    const usable = await this.#stored.usable({ repository: this.#repository, artifactDirectory })
    return usable.ok ? ok(chosenIn(range, usable.value)) : usable
  }

  /** A dependency from an upstream may need hosted versions too. Each is given once. */
  async #copyOf(
    need: Need,
    proxies: readonly string[],
  ): Promise<Result<readonly StoredVersion[], Refusal>> {
    if (!['dependency', 'relocation', 'variant'].includes(need.role)) return ok([])
    const artifactDirectory = artifactDirectoryOf(need)
    const name = `${artifactDirectory}:${need.version}`
    if (this.#followed.has(name)) return ok([])
    this.#followed.add(name)
    for (const repository of proxies) {
      const copy = { repository, artifactDirectory, version: need.version }
      const isThere = await this.#stored.has(copy)
      if (!isThere.ok) return isThere
      if (isThere.value) return ok([copy])
    }
    return ok([])
  }
}
