import { ok, type Result } from '../../base/result.ts'
import { type ArtifactPath, isRelease, type OtherPath } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import { type Member, membersOf, type Repository } from '../repositories/repository.ts'
import type { FoundFile } from '../store/found-file.ts'
import { type RecordKey, recordKeyOf } from '../store/partition-key.ts'
import { isQuarantined } from '../store/record.ts'
import type { StoredFile } from '../store/store.ts'
import { isFinal } from '../write/deploy/replacement.ts'
import type { ReaderParts } from './metadata-reader.ts'

export type FilePath = ArtifactPath | OtherPath

type MemberSearchParts = Pick<ReaderParts, 'store' | 'locations' | 'policy'>

type Searched = Result<FoundFile | undefined, Refusal>

/**
 * Finds the first member of a repository that has a file. A member that cannot answer ends the
 * search, since a later one may have other bytes. A copy that a later member has fetched as a
 * substitute keeps its place, even if the skipped member gets the file through another URL.
 */
export class MemberSearch {
  readonly #parts: MemberSearchParts
  /** Releases that were found to be final; they stay so. */
  readonly #final = new WeakSet<StoredFile>()

  constructor(parts: MemberSearchParts) {
    this.#parts = parts
  }

  /** What `find` gives, if that takes no other node. */
  known(repository: Repository, layout: FilePath): FoundFile | undefined {
    if (!isRelease(layout)) return undefined
    if (repository.type !== 'group') return this.#knownIn(repository, layout)
    const { locations } = this.#parts
    const located = locations.known(layout.artifactDirectory)
    const first = repository.members.find(({ name }) => locations.mayHave(name, located))
    const found = first && this.#knownIn(first, layout)
    if (found === undefined || located?.length === 1) return found
    for (const member of proxiesAfter(found, repository.members)) {
      if (!locations.mayHave(member.name, located)) continue
      const copy = this.#knownIn(member, layout)
      if (isSubstituteFor(found, copy)) return copy
    }
    return found
  }

  /** Undefined when a majority has confirmed for each member that it lacks the file. */
  async find(repository: Repository, layout: FilePath): Promise<Searched> {
    const known = this.known(repository, layout)
    if (known !== undefined) return ok(known)
    const members = membersOf(repository)
    const likely = await this.#likely(members, layout)
    if (!likely.ok) return likely
    const first = await this.#first(members, likely.value, layout)
    if (!first.ok || first.value === undefined || !isRelease(layout)) return first
    for (const member of proxiesAfter(first.value, likely.value)) {
      const copy = await this.#fileOf(member, layout)
      if (!copy.ok || isSubstituteFor(first.value, copy.value)) return copy
    }
    return first
  }

  async #first(
    members: readonly Member[],
    likely: readonly Member[],
    layout: FilePath,
  ): Promise<Searched> {
    for (const member of likely) {
      const found = await this.#fileOf(member, layout)
      if (endsSearch(found)) return found
    }
    const others = members.filter((member) => !likely.includes(member))
    const confirmed = await Promise.all(others.map((member) => this.#fileOf(member, layout)))
    return confirmed.find(endsSearch) ?? ok(undefined)
  }

  /** The members that the index does not rule out. */
  async #likely(
    members: readonly Member[],
    layout: FilePath,
  ): Promise<Result<readonly Member[], Refusal>> {
    if (members.length < 2 || !isRelease(layout)) return ok(members)
    const { locations } = this.#parts
    const known = locations.known(layout.artifactDirectory)
    const located = known === undefined ? await locations.read(layout.artifactDirectory) : ok(known)
    if (!located.ok) return located
    return ok(members.filter(({ name }) => locations.mayHave(name, located.value)))
  }

  async #fileOf(member: Member, layout: FilePath): Promise<Searched> {
    const known = this.#knownIn(member, layout)
    if (known !== undefined) return ok(known)
    const found = await this.#readable(member, layout)
    if (!found.ok || found.value === undefined) return found
    const { place, stored } = found.value
    if (found.value.isFinal || layout.kind !== 'artifact') return found
    // This node may have no copy that shows it.
    const { store } = this.#parts
    const marked = await store.mark(place, layout.baseVersion)
    if (!marked.ok) return marked
    return ok({ ...found.value, isFinal: isFinal(stored.record, marked.value.mark, store.nowMs()) })
  }

  async #readable(member: Member, layout: FilePath): Promise<Searched> {
    const place = recordKeyOf(member.name, layout)
    const found = await this.#parts.store.file(place)
    if (!found.ok) return found
    const stored = found.value
    if (stored === undefined || isQuarantined(stored.record)) return ok(undefined)
    if (this.#parts.policy.stopOnCopy(layout, stored.record)) return ok(undefined)
    const isFinal = this.#isFinal(place, layout, stored)
    return ok({ kind: 'stored', repository: member.name, place, stored, isFinal })
  }

  /** Whether nobody can replace the file any more, as far as this node knows. */
  #isFinal(place: RecordKey, layout: FilePath, stored: StoredFile): boolean {
    const isArtifact = layout.kind === 'artifact'
    if (this.#final.has(stored) || (isArtifact && layout.snapshot !== undefined)) return true
    const { store } = this.#parts
    const mark = isArtifact ? store.knownMark(place, layout.baseVersion) : undefined
    if (!isFinal(stored.record, mark, store.nowMs())) return false
    this.#final.add(stored)
    return true
  }

  /**
   * A complete release is the same on all nodes, so a local copy is enough. Only its absence has to
   * be confirmed by others.
   */
  #knownIn(member: Member, layout: FilePath): FoundFile | undefined {
    if (!isRelease(layout)) return undefined
    const place = recordKeyOf(member.name, layout)
    const stored = this.#parts.store.known(place)
    if (stored === undefined || isQuarantined(stored.record)) return undefined
    if (this.#parts.policy.stopOnCopy(layout, stored.record)) return undefined
    if (!this.#isFinal(place, layout, stored)) return undefined
    return { kind: 'stored', repository: member.name, place, stored, isFinal: true }
  }
}

function endsSearch(searched: Searched): boolean {
  return !searched.ok || searched.value !== undefined
}

function isSubstituteFor({ repository }: FoundFile, copy: FoundFile | undefined): boolean {
  return copy?.stored.record.origin?.standsInFor?.includes(repository) === true
}

/** Returns the members that may have substituted for the proxy that has this file. */
function proxiesAfter({ repository }: FoundFile, members: readonly Member[]): readonly Member[] {
  const at = members.findIndex(({ name }) => name === repository)
  if (members[at]?.type !== 'proxy') return []
  return members.slice(at + 1).filter(({ type }) => type === 'proxy')
}
