/**
 * Keeps a release from changing in a group. A group serves a path from the first member that has
 * it, so other bytes must not enter a hosted member that comes before the one that serves them now.
 *
 * A migration copies its repositories in any order. An imported file may therefore hide another
 * imported file, as long as nobody has requested that version here.
 */
import { ok, type Result } from '../../base/result.ts'
import { isRelease, type LayoutPath } from '../model/layout.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { possibleReleaseOf } from '../model/release-layout.ts'
import { mayUseFile } from '../policy/access/group-id.ts'
import type { DownloadCounter } from '../policy/usage/download-counter.ts'
import {
  type HostedRepository,
  hostedOf,
  type Member,
  type Repositories,
} from '../repositories/repository.ts'
import { Derived } from '../store/derived.ts'
import type { LocationIndex } from '../store/location-index.ts'
import { recordKeyOf } from '../store/partition-key.ts'
import { type FileRecord, isQuarantined } from '../store/record.ts'
import { readRelease } from '../store/stored-release.ts'
import type { VersionSources } from '../store/whole-versions.ts'
import type { Actor } from './entry-points.ts'
import { newVersionAdvice } from './new-version-advice.ts'

type GroupConflictParts = VersionSources & {
  readonly repositories: Repositories
  readonly locations: LocationIndex
  readonly counter: Pick<DownloadCounter, 'mayBeUsed'>
}

/** A group, and its hosted members before and after one of them. */
type Neighbours = {
  readonly group: string
  readonly earlier: readonly HostedRepository[]
  readonly later: readonly HostedRepository[]
}

export class GroupConflicts {
  readonly #parts: GroupConflictParts
  readonly #neighbours = new Derived<ReadonlyMap<string, readonly Neighbours[]>>()

  constructor(parts: GroupConflictParts) {
    this.#parts = parts
  }

  /** Returns an `exists` error if a group would serve other bytes once `repository` has the file. */
  async find(
    actor: Actor,
    repository: Member,
    layout: LayoutPath,
    record: Pick<FileRecord, 'sums' | 'imported'>,
  ): Promise<Result<Refusal | undefined, Refusal>> {
    const { repositories, counter } = this.#parts
    const all = this.#neighbours.of([repositories.settings], () => neighboursIn(repositories))
    const groups = all.get(repository.name)
    const release = groups && possibleReleaseOf(layout)
    if (groups === undefined || release === undefined) return ok(undefined)
    const records = await this.#readRecords(groups, layout)
    if (!records.ok) return records
    const hasFile = ({ name }: Member) => records.value.has(name)
    for (const { group, earlier, later } of groups) {
      const holder = earlier.some(hasFile) ? undefined : later.find(hasFile)
      const served = holder && records.value.get(holder.name)
      if (!holder || !served || served.sums.sha256 === record.sums.sha256) continue
      const isMigration = actor.entryPoint === 'deploy' && record.imported && served.imported
      const version = { ...release, repository: holder.name }
      if (isMigration && !(await counter.mayBeUsed(version))) continue
      // A name in Ivy's layout may be that of a raw file, which may change.
      const stored = await readRelease(this.#parts, holder.name, layout)
      if (!stored.ok) return stored
      if (stored.value !== undefined) return ok(conflictRefusal(actor, group, holder, layout))
    }
    return ok(undefined)
  }

  /** Returns the record of the visible file in each neighbour that has one. */
  async #readRecords(
    groups: readonly Neighbours[],
    layout: LayoutPath,
  ): Promise<Result<ReadonlyMap<string, FileRecord>, Refusal>> {
    const neighbours = new Set(groups.flatMap(({ earlier, later }) => [...earlier, ...later]))
    const candidates = await this.#mayHave([...neighbours], layout)
    if (!candidates.ok) return candidates
    const read = async ({ name }: Member) =>
      [name, await this.#parts.store.file(recordKeyOf(name, layout))] as const
    const records = new Map<string, FileRecord>()
    for (const [name, found] of await Promise.all(candidates.value.map(read))) {
      if (!found.ok) return found
      const record = found.value?.record
      if (record !== undefined && !isQuarantined(record)) records.set(name, record)
    }
    return ok(records)
  }

  /**
   * Selects the members that are worth a confirmed read. A repository for SNAPSHOTs has releases
   * only from before a change of its policy, so only a local entry of the index selects it. The
   * default repositories thus cost no such read.
   */
  async #mayHave(
    members: readonly HostedRepository[],
    layout: LayoutPath,
  ): Promise<Result<readonly HostedRepository[], Refusal>> {
    const { store, locations } = this.#parts
    const takesReleases = ({ versions }: HostedRepository) => versions !== 'snapshot'
    if (!isRelease(layout)) return ok(members.filter(takesReleases))
    const local = await store.withoutBlocking(() => locations.peek(layout.artifactDirectory))
    const needsRead = local === undefined && members.some(takesReleases)
    const holders = needsRead ? await locations.read(layout.artifactDirectory) : ok(local ?? [])
    if (!holders.ok) return holders
    const mayHave = (member: HostedRepository) =>
      takesReleases(member)
        ? locations.mayHave(member.name, holders.value)
        : holders.value.includes(member.name)
    return ok(await store.withoutBlocking(() => members.filter(mayHave)))
  }
}

/** Returns, for each hosted repository, the groups in which another hosted member follows it. */
function neighboursIn(repositories: Repositories): ReadonlyMap<string, readonly Neighbours[]> {
  const all = repositories.all().flatMap((group) => {
    const hosted = hostedOf(group)
    return hosted.slice(0, -1).map(({ name }, at) => {
      return { name, group: group.name, earlier: hosted.slice(0, at), later: hosted.slice(at + 1) }
    })
  })
  return Map.groupBy(all, ({ name }) => name)
}

/** Names the group and the holder only to a client that may read the holder's file. */
function conflictRefusal(
  { principal }: Actor,
  group: string,
  { name }: Member,
  layout: LayoutPath,
): Refusal {
  const summary = 'another repository of a group has this release; deploy a new version'
  if (principal !== undefined && !mayUseFile(principal, 'read', name, layout)) {
    const detail = `A group already serves ${layout.path} with different content from another repository, and releases are immutable. Deploy a new version.`
    return { ...refusal('exists', detail), summary }
  }
  const problem = `'${group}' already serves ${layout.path} with different content from '${name}', and releases are immutable.`
  return { ...refusal('exists', `${problem} ${newVersionAdvice(name, layout)}`), summary }
}
