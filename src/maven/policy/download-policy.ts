import { ok, type Result } from '../../base/result.ts'
import type { Principal } from '../../slice/index.ts'
import { endingOf } from '../model/coordinates.ts'
import type { ArtifactFacts, FileFact } from '../model/file-fact.ts'
import type { LayoutPath, MetadataPath } from '../model/layout.ts'
import { isImmutable } from '../model/media-type.ts'
import { type Metadata, withoutVersions } from '../model/metadata/metadata.ts'
import type { Refusal } from '../model/refusal.ts'
import { redirectTarget } from '../repositories/redirect-target.ts'
import type { ProxyRepository, Repositories, Repository } from '../repositories/repository.ts'
import { exclusiveElsewhere } from '../repositories/upstream-policy.ts'
import type { FoundFile } from '../store/found-file.ts'
import { recordKeyOf } from '../store/partition-key.ts'
import { timesOf } from '../store/published.ts'
import { type FileRecord, isQuarantined, type Sums } from '../store/record.ts'
import type { AdvisoryRule } from './advisory-rule.ts'
import type { Block, Blocks } from './blocks/blocks.ts'
import type { AgeRule, MinimumAge } from './minimum-age.ts'
import { type CopyRecord, coveringGroup, isFetched } from './private-groups.ts'
import type { DownloadCounter } from './usage/download-counter.ts'
import type { FirstDownloads } from './usage/first-downloads.ts'

export type DownloadPolicyParts = {
  readonly repositories: Repositories
  readonly blocks: Blocks
  readonly privateGroups: readonly string[]
  readonly advisoryRule: AdvisoryRule
  readonly minimumAge: MinimumAge
  readonly counter: DownloadCounter
  readonly firstDownloads: FirstDownloads
}

/** A file that is stored, or arrives from an upstream. */
export type JudgedFile = {
  /** The member that has it. */
  readonly repository: string
  readonly layout: LayoutPath
  readonly record: CopyRecord & { readonly sums: Partial<Sums> }
}

export type Decision =
  | { readonly kind: 'served' }
  | { readonly kind: 'refused'; readonly refusal: Refusal }
  /** The file is younger than `min_age`, but its version may be older. */
  | { readonly kind: 'young'; readonly rules: readonly AgeRule[] }

/** A request for a file on somebody's behalf. What the server reads for itself has none. */
export type Use = {
  readonly principal: Principal
  /** The name in `aether usage`, if it says more than the principal's. */
  readonly user?: string
  /** False when no whole file is handed out, as for a HEAD. */
  readonly isDownload: boolean
}

/** A block as readers are shown it. */
export type Blocked = Pick<Block, 'target' | 'reason'> | undefined

const SERVED: Decision = { kind: 'served' }

/**
 * What is served, shown and counted as used, for every way of reading. Rights come before it:
 * `access` takes the members that a principal may not read out of a repository.
 */
export class DownloadPolicy {
  readonly #parts: DownloadPolicyParts

  constructor(parts: DownloadPolicyParts) {
    this.#parts = parts
  }

  /** All rules on serving a file. It asks nobody, and most requests need nothing more. */
  decide({ repository, layout, record }: JudgedFile): Decision {
    const { repositories, advisoryRule, minimumAge } = this.#parts
    const blocked = this.checkBlocks(layout, record.sums)
    if (blocked !== undefined) return { kind: 'refused', refusal: blocked }
    const member = record.origin && repositories.find(repository)
    if (!member?.ok || member.value.type !== 'proxy') return SERVED
    const standsInFor = record.origin?.standsInFor
    const proxy = standsInFor === undefined ? member.value : { ...member.value, standsInFor }
    const stopped = this.stopOnCopy(layout, record)
    if (stopped !== undefined) {
      const detail = `${layout.path} is not served: ${stopped.reason}.`
      return { kind: 'refused', refusal: { kind: 'withheld', detail } }
    }
    const governing = this.#governing(proxy, record.origin?.redirectedTo)
    for (const { name } of governing) {
      const refusal = advisoryRule.check(name, layout)
      if (refusal !== undefined) return { kind: 'refused', refusal }
    }
    const young = governing.filter((each) => minimumAge.isYoung(each, timesOf(record)))
    if (young.length === 0) return SERVED
    return { kind: 'young', rules: young.map((each) => ({ proxy: each, holder: proxy })) }
  }

  /** Returns the proxies whose rules apply to a copy: its own, a redirect's, and skipped members. */
  #governing(proxy: ProxyRepository, redirectedTo: string | undefined): ProxyRepository[] {
    const { repositories } = this.#parts
    const { standsInFor } = proxy
    const target = redirectTarget(repositories, proxy, redirectedTo)
    const own = target === undefined ? [proxy] : [proxy, target.proxy]
    if (standsInFor === undefined) return own
    return [...own, ...repositories.proxies().filter(({ name }) => standsInFor.includes(name))]
  }

  /** Why a file is not served. To learn the age of a young one, this may fetch its POM. */
  async check(file: JudgedFile): Promise<Refusal | undefined> {
    const decision = this.decide(file)
    switch (decision.kind) {
      case 'served':
        return undefined
      case 'refused':
        return decision.refusal
      case 'young':
        for (const rule of decision.rules) {
          const refusal = await this.#parts.minimumAge.check(
            rule,
            file.layout,
            timesOf(file.record),
          )
          if (refusal !== undefined) return refusal
        }
        return undefined
    }
  }

  /** Whether these checksums are enough for a decision. An arriving file may lack some. */
  canDecide(sums: Partial<Sums>): boolean {
    return this.#parts.blocks.canClear(sums)
  }

  /** The rule that holds in every repository, for uploads too, and before a file is looked up. */
  checkBlocks(layout: LayoutPath, sums?: Partial<Sums>): Refusal | undefined {
    return this.#parts.blocks.check(layout, sums)
  }

  /** Why no proxy of the repository would serve a file, which is then not fetched either. */
  checkBeforeFetch(repository: Repository, layout: LayoutPath): Refusal | undefined {
    return this.#parts.advisoryRule.checkBeforeFetch(repository, layout)
  }

  /** Whether listings name a stored file. */
  isShown({ layout, record }: JudgedFile & { readonly record: FileRecord }): boolean {
    if (this.stopOnCopy(layout, record) !== undefined) return false
    return !isQuarantined(record) && this.blockOnFile(layout, record.sums) === undefined
  }

  /** Why `private_groups` or `exclusive` stops a copy. Readers continue with the next member. */
  stopOnCopy({ artifactDirectory }: LayoutPath, record: CopyRecord): Blocked {
    if (!isFetched(record)) return undefined
    const target = coveringGroup(this.#parts.privateGroups, artifactDirectory)
    if (target !== undefined) {
      const reason = `the file came from an upstream, but ${target} is listed as private in the private_groups setting`
      return { target, reason }
    }
    const { publisher } = record
    const member = publisher === undefined ? undefined : this.#parts.repositories.find(publisher)
    if (!member?.ok || member.value.type !== 'proxy') return undefined
    const groupId = exclusiveElsewhere(member.value, { artifactDirectory })?.groupId
    if (groupId === undefined) return undefined
    return { target: groupId, reason: `the groupId ${groupId} is exclusive to another proxy` }
  }

  blockOnFile(layout: LayoutPath, sums: Partial<Sums>): Blocked {
    return shown(this.#parts.blocks.onFile(layout, sums))
  }

  /** A release is also blocked by the checksum of one of its files. A SNAPSHOT has other builds. */
  blockOnVersion(
    artifactDirectory: string,
    version: string,
    files: readonly Partial<Sums>[],
  ): Blocked {
    const { blocks } = this.#parts
    const named = blocks.onVersion(artifactDirectory, version)
    if (named !== undefined || !blocks.hasChecksums || version.endsWith('SNAPSHOT'))
      return shown(named)
    return shown(files.map((sums) => blocks.onChecksum(sums)).find(Boolean))
  }

  /**
   * An artifact's metadata without its blocked versions. Its files are read only if they matter.
   */
  async listedVersions(
    artifactDirectory: string,
    metadata: Metadata,
    readFiles: () => Promise<Result<readonly FileFact[], Refusal>>,
  ): Promise<Result<Metadata, Refusal>> {
    const { blocks } = this.#parts
    if (!blocks.mayConcern(artifactDirectory)) return ok(metadata)
    const files = blocks.hasChecksums ? await readFiles() : ok([])
    if (!files.ok) return files
    const byVersion = Map.groupBy(files.value, ({ baseVersion }) => baseVersion)
    const isBlocked = (version: string) =>
      this.blockOnVersion(artifactDirectory, version, byVersion.get(version) ?? []) !== undefined
    return ok(withoutVersions(metadata, isBlocked))
  }

  hasBlockedBuild(artifactDirectory: string, { files }: ArtifactFacts): boolean {
    if (!this.#parts.blocks.mayConcern(artifactDirectory)) return false
    return files.some((file) => this.blockOnVersion(artifactDirectory, file.fileVersion, [file]))
  }

  /**
   * The facts without blocked builds, so that a SNAPSHOT means the newest one that is served. A
   * file that no other build has stays, so that a client learns why it is refused.
   */
  listedBuilds(artifactDirectory: string, facts: ArtifactFacts): ArtifactFacts {
    if (!this.#parts.blocks.mayConcern(artifactDirectory)) return facts
    const builds = Map.groupBy(facts.files, ({ fileVersion }) => fileVersion)
    const served = new Set(
      [...builds].flatMap(([build, own]) =>
        this.blockOnVersion(artifactDirectory, build, own) === undefined ? own : [],
      ),
    )
    const kindOf = (file: FileFact) => file.baseVersion + endingOf(file)
    const kinds = new Set([...served].map(kindOf))
    const files = facts.files.filter((file) => served.has(file) || !kinds.has(kindOf(file)))
    return files.length === facts.files.length ? facts : { files, marks: facts.marks }
  }

  /** An upstream's metadata without the versions that are too new. */
  async listedByUpstream(
    holder: ProxyRepository,
    layout: MetadataPath,
    metadata: Metadata,
    redirectedTo: string | undefined,
  ): Promise<Metadata> {
    let listed = metadata
    for (const proxy of this.#governing(holder, redirectedTo)) {
      listed = await this.#parts.minimumAge.filter({ proxy, holder }, layout, listed)
    }
    return listed
  }

  /** Counts a request that gets a file. `found` is absent while the file arrives. */
  countUse(use: Use, { repository, layout }: JudgedFile, found?: FoundFile): void {
    const { counter, firstDownloads } = this.#parts
    const { principal, user = principal.name, isDownload } = use
    if (layout.kind === 'artifact') {
      const { partitionKey } = found?.place ?? recordKeyOf(repository, layout)
      counter.count(partitionKey, layout, user, isDownload)
    } else counter.countOther(repository, layout, user, isDownload)
    if (isDownload && found?.isFinal === false && isImmutable(layout))
      firstDownloads.note(found, principal)
  }
}

function shown(block: Block | undefined): Blocked {
  return block && { target: block.target, reason: block.reason }
}
