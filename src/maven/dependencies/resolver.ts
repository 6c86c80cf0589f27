/**
 * Resolves a dependency to the files and versions that a build would get. Shared by advisories,
 * cleanup, stages and promotion.
 */

import { boundedMap } from '../../base/bounded-map.ts'
import { INFRA_REPOSITORY } from '../../base/names.ts'
import { ok, type Result } from '../../base/result.ts'
import { METADATA_FILE, parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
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
import type { VersionSources } from '../store/whole-versions.ts'

export type ResolverParts = VersionSources & {
  readonly repositories: Repositories
  readonly policy: DownloadPolicy
  readonly reader: Reader
}

/** A version list, and the group members that contributed to it. */
type Listing = { readonly versions: readonly string[]; readonly members: readonly Member[] }

/**
 * Returns the repositories in which builds look for the dependencies of a version in `origin`, in
 * two tiers. The first has `origin`, the other members of its group, and the members of `public`.
 * The second has the remaining repositories except `infra`, which a build would have to configure
 * explicitly.
 */
export function searchOrderOf(
  repositories: Repositories,
  origin: Member | undefined,
): readonly (readonly Member[])[] {
  const groups = repositories.all().filter(({ type }) => type === 'group')
  const publicMembers = groups.filter(({ name }) => name === PUBLIC).flatMap(membersOf)
  // For a stage, `home` is its destination. For any other repository, it is `origin` itself.
  const home = origin && accountOf(origin)
  const homeMembers = [publicMembers, ...groups.map(membersOf)].find((members) =>
    members.some(({ name }) => name === home?.name),
  )
  const stage = origin === home ? undefined : origin
  const preferred = [stage, ...(homeMembers ?? [home]), ...publicMembers].filter(
    (member) => member !== undefined,
  )
  const byName = new Map(preferred.map((member) => [member.name, member]))
  const others = [...repositories.hosted(), ...repositories.proxies()].filter(
    ({ name }) => !byName.has(name) && name !== INFRA_REPOSITORY,
  )
  return [[...byName.values()], others]
}

/**
 * Fingerprints of the settings that decide which file (`ofFiles`) and which version of a range
 * (`ofRanges`) builds get.
 */
export type ResolutionRules = { readonly ofFiles: string; readonly ofRanges: string }

export function resolutionRulesOf(parts: {
  readonly repositories: Repositories
  readonly blocks: Blocks
}): ResolutionRules {
  const { repositories, blocks } = parts
  const members = repositories.all().map((each) => membersOf(each).map(({ name }) => name))
  const filters = repositories
    .proxies()
    .map((proxy) => [
      proxy.versions,
      proxy.allow,
      proxy.deny,
      proxy.offline,
      proxy.minAge,
      proxy.minAgeExempt,
    ])
  return {
    ofFiles: JSON.stringify(members),
    ofRanges: JSON.stringify([filters, blocks.all.map(({ target }) => target)]),
  }
}

type Order = ReturnType<typeof searchOrderOf>

/** The dependencies of a large application have about a hundred roots. */
const ROOTS_MAX = 1_000

/** It never invalidates its cache, so use an instance only for seconds. */
export class Resolver {
  readonly #parts: ResolverParts
  readonly #order: Order
  /** Most repositories have nothing under a root such as `org/apache`, so they are not read. */
  readonly #holdersByRoot = boundedMap<string, Promise<Result<Order, Refusal>>>(ROOTS_MAX)

  /** `origin` is the repository or stage of the dependent version. The default is `public`. */
  constructor(parts: ResolverParts, origin?: Member) {
    this.#parts = parts
    this.#order = searchOrderOf(parts.repositories, origin)
  }

  /**
   * Reads the stored files of a version, in the order in which builds find them. Blocked versions
   * are included, because builds that declare them get no substitute and may have them cached.
   * `readMember` lets a caller read fewer files from each repository.
   */
  async files(
    artifactDirectory: string,
    version: string,
    readMember = ({ name: repository }: Member) =>
      readNamedFiles(this.#parts, { repository, artifactDirectory }, version),
  ): Promise<Result<readonly VersionFile[], Refusal>> {
    const isServed = ({ repository, layout, stored }: VersionFile) =>
      this.#parts.policy.restrictionOnCopy(repository, layout, stored.record) === undefined
    const readFrom = async (order: Result<Order, Refusal>) => {
      if (!order.ok) return order
      for (const members of order.value) {
        const files: VersionFile[] = []
        for (const read of await Promise.all(members.map((member) => readMember(member)))) {
          if (!read.ok) return read
          files.push(...read.value.filter(isServed))
        }
        if (files.length > 0) return ok(files)
      }
      return ok([])
    }
    const root = artifactDirectory.split('/', 2).join('/')
    const holders = this.#holdersByRoot.get(root) ?? this.#holdersOf(root)
    this.#holdersByRoot.set(root, holders)
    const found = await readFrom(await holders)
    if (!found.ok || found.value.length > 0) return found
    // Another repository may have gained the root since.
    return readFrom(await this.#holdersOf(artifactDirectory))
  }

  /**
   * Lists the versions that a range can select. An upstream is contacted only for artifacts that it
   * has supplied before, so it never learns internal names. If the listing involves a proxy and
   * fails, the list is empty.
   */
  async versions(artifactDirectory: string): Promise<Result<Listing, Refusal>> {
    const holders = await this.#holdersOf(artifactDirectory)
    if (!holders.ok) return holders
    for (const members of holders.value) {
      if (members.length === 0) continue
      const listed = await this.#listedBy(members, artifactDirectory)
      if (!listed.ok && members.every(({ type }) => type === 'hosted')) return listed
      return ok({ versions: listed.ok ? listed.value : [], members })
    }
    return ok({ versions: [], members: [] })
  }

  /** Returns the search order without the repositories that lack the directory. */
  async #holdersOf(directory: string): Promise<Result<Order, Refusal>> {
    const members = this.#order.flat()
    const found = await Promise.all(
      members.map(({ name }) => this.#parts.tree.has(name, directory)),
    )
    const failure = found.find((has) => !has.ok)
    if (failure !== undefined) return failure
    const holders = new Set(members.filter((_, at) => found[at]?.ok && found[at].value))
    return ok(this.#order.map((tier) => tier.filter((member) => holders.has(member))))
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
