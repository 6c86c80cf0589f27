import { ok, type Result } from '../../base/result.ts'
import type { VersionMark } from '../model/file-fact.ts'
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

export type LocalResult = FoundFile | undefined

type SearchResult = Result<FoundFile | undefined, Refusal>

/**
 * Finds the first member of a repository that has a file. An error from a member stops the search,
 * since a later member may have different bytes. The member order has one exception, which keeps
 * the served bytes stable: a copy that a later proxy fetched while an earlier proxy was failing
 * takes precedence over a copy that the earlier proxy fetches afterwards.
 */
export class MemberSearch {
  readonly #parts: MemberSearchParts
  /** Cache of the files that are known to be final. A final file stays final. */
  readonly #finalFiles = new WeakSet<StoredFile>()

  constructor(parts: MemberSearchParts) {
    this.#parts = parts
  }

  /**
   * Returns the result of `find` if the local replica is enough to determine it. The result is a
   * promise only if the disk has to be read first.
   */
  findLocal(repository: Repository, layout: FilePath): LocalResult | Promise<LocalResult> {
    return this.#parts.store.withoutBlocking(() => this.#findLocal(repository, layout))
  }

  #findLocal(repository: Repository, layout: FilePath): LocalResult {
    if (!isRelease(layout)) return undefined
    if (repository.type !== 'group') return this.#findLocalIn(repository, layout)
    const { locations } = this.#parts
    const holders = locations.peek(layout.artifactDirectory)
    const first = repository.members.find(({ name }) => locations.mayHave(name, holders))
    const found = first && this.#findLocalIn(first, layout)
    if (found === undefined || holders?.length === 1) return found
    for (const member of proxiesAfter(found, repository.members)) {
      if (!locations.mayHave(member.name, holders)) continue
      const copy = this.#findLocalIn(member, layout)
      if (isSubstituteFor(found, copy)) return copy
    }
    return found
  }

  /**
   * Finds the file. Returns undefined only if a majority has confirmed that no member has it, apart
   * from quarantined files and copies that the download policy restricts.
   */
  async find(repository: Repository, layout: FilePath): Promise<SearchResult> {
    const local = await this.findLocal(repository, layout)
    if (local !== undefined) return ok(local)
    const members = membersOf(repository)
    const likely = await this.#likelyMembers(members, layout)
    if (!likely.ok) return likely
    const first = await this.#findFirst(members, likely.value, layout)
    if (!first.ok || first.value === undefined || !isRelease(layout)) return first
    for (const member of proxiesAfter(first.value, likely.value)) {
      const copy = await this.#findIn(member, layout)
      if (!copy.ok || isSubstituteFor(first.value, copy.value)) return copy
    }
    return first
  }

  /** Finds the file in the members that the location index names. Undefined proves nothing. */
  async findLikely(repository: Repository, layout: FilePath): Promise<SearchResult> {
    const likely = await this.#likelyMembers(membersOf(repository), layout)
    return likely.ok ? this.#findFirst(likely.value, likely.value, layout) : likely
  }

  async #findFirst(
    members: readonly Member[],
    likely: readonly Member[],
    layout: FilePath,
  ): Promise<SearchResult> {
    for (const member of likely) {
      const found = await this.#findIn(member, layout)
      if (endsSearch(found)) return found
    }
    const others = members.filter((member) => !likely.includes(member))
    const results = await Promise.all(others.map((member) => this.#findIn(member, layout)))
    return results.find(endsSearch) ?? ok(undefined)
  }

  /** Returns the members that may have the file according to the location index. */
  async #likelyMembers(
    members: readonly Member[],
    layout: FilePath,
  ): Promise<Result<readonly Member[], Refusal>> {
    if (members.length < 2 || !isRelease(layout)) return ok(members)
    const { store, locations } = this.#parts
    const cached = await store.withoutBlocking(() => locations.peek(layout.artifactDirectory))
    const holders =
      cached === undefined ? await locations.read(layout.artifactDirectory) : ok(cached)
    if (!holders.ok) return holders
    const isLikely = ({ name }: Member) => locations.mayHave(name, holders.value)
    return ok(await store.withoutBlocking(() => members.filter(isLikely)))
  }

  async #findIn(member: Member, layout: FilePath): Promise<SearchResult> {
    const { store } = this.#parts
    const local = await store.withoutBlocking(() => this.#findLocalIn(member, layout))
    if (local !== undefined) return ok(local)
    const found = await this.#readRecord(member, layout)
    if (!found.ok || found.value === undefined) return found
    const { place, stored } = found.value
    if (found.value.isFinal || layout.kind !== 'artifact') return found
    // The local replica may not have the version's completion mark yet, so query the cluster.
    const marked = await store.mark(place, layout.baseVersion)
    if (!marked.ok) return marked
    const isFileFinal = isFinal(stored.record, marked.value.mark, store.nowMs())
    return ok({ ...found.value, isFinal: isFileFinal })
  }

  async #readRecord(member: Member, layout: FilePath): Promise<SearchResult> {
    const place = recordKeyOf(member.name, layout)
    const found = await this.#parts.store.file(place)
    if (!found.ok) return found
    const stored = found.value
    if (stored === undefined || isQuarantined(stored.record)) return ok(undefined)
    if (this.#parts.policy.restrictionOnCopy(member.name, layout, stored.record))
      return ok(undefined)
    const isFinal = await this.#parts.store.withoutBlocking(() =>
      this.#isFinal(place, layout, stored),
    )
    return ok({ kind: 'stored', repository: member.name, place, stored, isFinal })
  }

  /**
   * Reports whether local data shows that the file is final: it belongs to a SNAPSHOT, came from an
   * upstream, or its deploy has finished.
   */
  #isFinal(place: RecordKey, layout: FilePath, stored: StoredFile): boolean {
    const isArtifact = layout.kind === 'artifact'
    if (this.#finalFiles.has(stored)) return true
    if (isArtifact && layout.snapshot !== undefined) return true
    const { store } = this.#parts
    const isFinalWith = (mark?: VersionMark) => isFinal(stored.record, mark, store.nowMs())
    // Most files are final without their mark, which saves a read.
    const isFileFinal =
      isFinalWith() || (isArtifact && isFinalWith(store.peekMark(place, layout.baseVersion)))
    if (!isFileFinal) return false
    this.#finalFiles.add(stored)
    return true
  }

  /**
   * Returns a member's file from the local replica if it is a final file of a release, and
   * therefore the same on all nodes. Undefined does not prove that the file is missing.
   */
  #findLocalIn(member: Member, layout: FilePath): FoundFile | undefined {
    if (!isRelease(layout)) return undefined
    const place = recordKeyOf(member.name, layout)
    const stored = this.#parts.store.peekFile(place)
    if (stored === undefined || isQuarantined(stored.record)) return undefined
    if (this.#parts.policy.restrictionOnCopy(member.name, layout, stored.record)) return undefined
    if (!this.#isFinal(place, layout, stored)) return undefined
    return { kind: 'stored', repository: member.name, place, stored, isFinal: true }
  }
}

function endsSearch(result: SearchResult): boolean {
  return !result.ok || result.value !== undefined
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
