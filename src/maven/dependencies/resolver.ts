/** What a build gets for a dependency. Advisories, clean-up, stages and promotion all use this. */
import { ok, type Result } from '../../base/result.ts'
import { METADATA_FILE, parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import { UNINDEXED } from '../policy/access/scope.ts'
import type { Blocks } from '../policy/blocks/blocks.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import type { Reader } from '../read/reader.ts'
import { readNamedFiles, type VersionFile } from '../read/stored-versions.ts'
import {
  accountOf,
  type Member,
  membersOf,
  PUBLIC,
  type Repositories,
} from '../repositories/repository.ts'
import type { VersionParts } from '../store/whole-versions.ts'

export type ResolverParts = VersionParts & {
  readonly repositories: Repositories
  readonly policy: DownloadPolicy
  readonly reader: Reader
}

/** A version list, and the members that have contributed to it. */
type Listing = { readonly versions: readonly string[]; readonly members: readonly Member[] }

/**
 * Returns where builds look for the dependencies of a version in `origin`: first the members of its
 * group in their order, and then all other repositories, which a build would have to name itself.
 */
export function searchOrderOf(
  repositories: Repositories,
  origin: Member | undefined,
): readonly (readonly Member[])[] {
  const groups = repositories.all().filter(({ type }) => type === 'group')
  const ofPublic = groups.filter(({ name }) => name === PUBLIC).flatMap(membersOf)
  const home = origin && accountOf(origin)
  const ofHome = [ofPublic, ...groups.map(membersOf)].find((members) =>
    members.some(({ name }) => name === home?.name),
  )
  const stage = origin === home ? undefined : origin
  const usual = [stage, ...(ofHome ?? [home]), ...ofPublic].filter((it) => it !== undefined)
  const byName = new Map(usual.map((member) => [member.name, member]))
  const others = [...repositories.hosted(), ...repositories.proxies()].filter(
    ({ name }) => !byName.has(name) && name !== UNINDEXED,
  )
  return [[...byName.values()], others]
}

/** Texts that change with the settings that decide which file, and which version, builds get. */
export type ResolutionRules = { readonly ofFiles: string; readonly ofRanges: string }

export function resolutionRulesOf(parts: {
  readonly repositories: Repositories
  readonly blocks: Blocks
}): ResolutionRules {
  const { repositories, blocks } = parts
  const members = repositories.all().map((each) => membersOf(each).map(({ name }) => name))
  const filters = repositories
    .proxies()
    .map((it) => [it.versions, it.allow, it.deny, it.offline, it.minAge, it.minAgeExempt])
  return {
    ofFiles: JSON.stringify(members),
    ofRanges: JSON.stringify([filters, blocks.all.map(({ target }) => target)]),
  }
}

export class Resolver {
  readonly #parts: ResolverParts
  readonly #order: readonly (readonly Member[])[]

  /** `origin` is the repository or stage of the dependent version. The default is `public`. */
  constructor(parts: ResolverParts, origin?: Member) {
    this.#parts = parts
    this.#order = searchOrderOf(parts.repositories, origin)
  }

  /**
   * Reads the stored files of a version, in the order in which builds find them. A blocked version
   * is included: builds that name it get no other in its place, and may have it in their caches.
   */
  async files(
    artifactDirectory: string,
    version: string,
  ): Promise<Result<readonly VersionFile[], Refusal>> {
    const isServed = ({ layout, stored }: VersionFile) =>
      this.#parts.policy.stopOnCopy(layout, stored.record) === undefined
    for (const members of this.#order) {
      const reads = members.map(({ name: repository }) =>
        readNamedFiles(this.#parts, { repository, artifactDirectory }, version),
      )
      const files: VersionFile[] = []
      for (const read of await Promise.all(reads)) {
        if (!read.ok) return read
        files.push(...read.value.filter(isServed))
      }
      if (files.length > 0) return ok(files)
    }
    return ok([])
  }

  /**
   * Lists the versions among which a range chooses. An upstream is contacted only for an artifact
   * that came from it before, so it learns no internal name. If it fails, no version is known.
   */
  async versions(artifactDirectory: string): Promise<Result<Listing, Refusal>> {
    for (const candidates of this.#order) {
      const members: Member[] = []
      for (const member of candidates) {
        const has = await this.#parts.tree.has(member.name, artifactDirectory)
        if (!has.ok) return has
        if (has.value) members.push(member)
      }
      if (members.length === 0) continue
      const listed = await this.#listedBy(members, artifactDirectory)
      if (!listed.ok && members.every(({ type }) => type === 'hosted')) return listed
      return ok({ versions: listed.ok ? listed.value : [], members })
    }
    return ok({ versions: [], members: [] })
  }

  async #listedBy(
    members: readonly Member[],
    artifactDirectory: string,
  ): Promise<Result<readonly string[], Refusal>> {
    const layout = parseLayout(`${artifactDirectory}/${METADATA_FILE}`)
    if (layout.kind !== 'metadata') return ok([])
    return this.#parts.reader.listedVersions({ type: 'group', name: PUBLIC, members }, layout)
  }
}
