import { ok, type Result } from '../../base/result.ts'
import type { Principal } from '../../slice/index.ts'
import { idsOf } from '../model/artifact-ids.ts'
import { endingOf } from '../model/coordinates.ts'
import type { ArtifactFacts, FileFact } from '../model/file-fact.ts'
import type { LayoutPath, MetadataPath } from '../model/layout.ts'
import { type Metadata, withoutVersions } from '../model/metadata/metadata.ts'
import { FILE_CONTENDED, type Refusal } from '../model/refusal.ts'
import { redirectTarget } from '../repositories/redirect-target.ts'
import type { ProxyRepository, Repositories, Repository } from '../repositories/repository.ts'
import { exclusiveElsewhere, reasonToExcludeGroup } from '../repositories/upstream-policy.ts'
import { Derived } from '../store/derived.ts'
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
import type { RecentFiles } from './usage/recent-files.ts'

export type DownloadPolicyParts = {
  readonly repositories: Repositories
  readonly blocks: Blocks
  readonly privateGroups: readonly string[]
  readonly advisoryRule: AdvisoryRule
  readonly minimumAge: MinimumAge
  readonly counter: DownloadCounter
  readonly firstDownloads: FirstDownloads
  readonly recentFiles: RecentFiles
}

/** A file to check, which is stored or is arriving from an upstream. */
export type FileToCheck = {
  /** The member repository that has the file. */
  readonly repository: string
  readonly layout: LayoutPath
  readonly record: CopyRecord & { readonly sums: Partial<Sums> }
}

export type Decision =
  | { readonly kind: 'served' }
  | { readonly kind: 'refused'; readonly refusal: Refusal }
  /** The file is younger than `min_age`, but its version may be older. */
  | { readonly kind: 'young'; readonly rules: readonly AgeRule[] }

/** A file request made on behalf of a user. The server's own reads have no `Use`. */
export type Use = {
  readonly principal: Principal
  /** The name shown in `aether usage`, if it is more specific than the principal's name. */
  readonly user?: string
  /** False if the request does not count as a download, such as a HEAD or a conditional request. */
  readonly isDownload: boolean
  /** Set for a conditional GET. It is not counted, but its client may receive the file. */
  readonly isConditional?: boolean
}

/** `uncounted` is a read whose bytes leave the server, but which is no download, like an export. */
export type Purpose = Use | 'uncounted'

/** What readers see of a block or of a restriction on a cached copy. Undefined if there is none. */
export type Blocked = Pick<Block, 'target' | 'reason'> | undefined

const SERVED: Decision = { kind: 'served' }

/**
 * Decides which files are served, listed and counted as used, for every read path. Permissions are
 * checked earlier: `access` removes the members that a principal may not read.
 */
export class DownloadPolicy {
  readonly #parts: DownloadPolicyParts
  readonly #unblocked = new Derived<Metadata>()
  readonly #revisions = new Derived<number>()
  #revisionCount = 0

  constructor(parts: DownloadPolicyParts) {
    this.#parts = parts
  }

  /** A number that changes, and never returns, when the blocks or restrictions may have changed. */
  get revision(): number {
    const { blocks, repositories } = this.#parts
    return this.#revisions.of([blocks.all, repositories.settings], () => ++this.#revisionCount)
  }

  /**
   * Applies the rules for serving a file, without I/O. The result `young` is not final, and needs
   * `check`.
   */
  decide({ repository, layout, record }: FileToCheck): Decision {
    const { repositories, advisoryRule, minimumAge } = this.#parts
    const blocked = this.checkBlocks(layout, record.sums)
    if (blocked !== undefined) return { kind: 'refused', refusal: blocked }
    if (!record.origin) return SERVED
    const member = repositories.find(repository)
    if (!member.ok || member.value.type !== 'proxy') return SERVED
    const { standsInFor, redirectedTo } = record.origin
    const proxy = standsInFor === undefined ? member.value : { ...member.value, standsInFor }
    const restriction = this.restrictionOnCopy(repository, layout, record)
    if (restriction !== undefined) {
      const detail = `${layout.path} is not served: ${restriction.reason}.`
      return { kind: 'refused', refusal: { kind: 'withheld', detail } }
    }
    const governing = this.#governingProxies(proxy, redirectedTo)
    for (const { name } of governing) {
      const refusal = advisoryRule.check(name, layout)
      if (refusal !== undefined) return { kind: 'refused', refusal }
    }
    const young = governing.filter((each) => minimumAge.isYoung(each, timesOf(record)))
    if (young.length === 0) return SERVED
    return { kind: 'young', rules: young.map((each) => ({ proxy: each, holder: proxy })) }
  }

  /**
   * Returns the proxies whose rules apply to a copy: its own proxy, the proxy for a redirect's
   * target, and the failing group members that were skipped to fetch it.
   */
  #governingProxies(proxy: ProxyRepository, redirectedTo: string | undefined): ProxyRepository[] {
    const { repositories } = this.#parts
    const { standsInFor } = proxy
    const target = redirectTarget(repositories, proxy, redirectedTo)
    const direct = target === undefined ? [proxy] : [proxy, target.proxy]
    if (standsInFor === undefined) return direct
    return [...direct, ...repositories.proxies().filter(({ name }) => standsInFor.includes(name))]
  }

  /**
   * Returns an error if the file must not be served. It may fetch the POM to get a version's age.
   */
  async check(file: FileToCheck): Promise<Refusal | undefined> {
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

  /** Reports whether these checksums suffice for a decision. An arriving file may not have all. */
  canDecide(sums: Partial<Sums>): boolean {
    return this.#parts.blocks.canRuleOut(sums)
  }

  /**
   * Checks only the blocks. Without `sums`, it checks the path alone, so the file need not exist.
   */
  checkBlocks(layout: LayoutPath, sums?: Partial<Sums>): Refusal | undefined {
    return this.#parts.blocks.check(layout, sums)
  }

  /** Returns an error if no proxy of the repository would serve the file, so it is not fetched. */
  checkBeforeFetch(repository: Repository, layout: LayoutPath): Refusal | undefined {
    return this.#parts.advisoryRule.checkBeforeFetch(repository, layout)
  }

  /** Reports whether listings include a stored file. */
  isShown({ repository, layout, record }: FileToCheck & { readonly record: FileRecord }): boolean {
    if (this.restrictionOnCopy(repository, layout, record) !== undefined) return false
    return !isQuarantined(record) && this.blockOnFile(layout, record.sums) === undefined
  }

  /**
   * Returns the reason if a setting forbids serving a cached copy. Readers then continue with the
   * next member. Only `allow` and `deny` also apply to imported copies.
   */
  restrictionOnCopy(repository: string, layout: LayoutPath, record: CopyRecord): Blocked {
    if (record.origin === undefined) return undefined
    const { repositories, privateGroups } = this.#parts
    const isImported = !isFetched(record)
    const target = isImported ? undefined : coveringGroup(privateGroups, layout.artifactDirectory)
    if (target !== undefined) {
      const reason = `the file came from an upstream, but ${target} is listed as private in the private_groups setting`
      return { target, reason }
    }
    const member = repositories.find(repository)
    if (!member.ok || member.value.type !== 'proxy') return undefined
    const groupId = isImported ? undefined : exclusiveElsewhere(member.value, layout)?.groupId
    if (groupId !== undefined) {
      return { target: groupId, reason: `the groupId ${groupId} is exclusive to another proxy` }
    }
    const reason =
      reasonToExcludeGroup(member.value, layout) ??
      redirectTarget(repositories, member.value, record.origin.redirectedTo)?.groupExclusion
    if (reason === undefined) return undefined
    return { target: idsOf(layout.artifactDirectory).groupId, reason }
  }

  blockOnFile(layout: LayoutPath, sums: Partial<Sums>): Blocked {
    return toBlocked(this.#parts.blocks.onFile(layout, sums))
  }

  /**
   * Returns the block on a version. A checksum block on one file blocks a whole release, but not a
   * SNAPSHOT, which has other builds.
   */
  blockOnVersion(
    artifactDirectory: string,
    version: string,
    files: readonly Partial<Sums>[],
  ): Blocked {
    const { blocks } = this.#parts
    const versionBlock = blocks.onVersion(artifactDirectory, version)
    if (versionBlock !== undefined) return toBlocked(versionBlock)
    if (!blocks.hasChecksums || version.endsWith('SNAPSHOT')) return undefined
    return toBlocked(files.map((sums) => blocks.onChecksum(sums)).find(Boolean))
  }

  /**
   * Removes the blocked versions from an artifact's metadata. Calls `readFacts` only if there are
   * checksum blocks.
   */
  async listedVersions(
    artifactDirectory: string,
    metadata: Metadata,
    readFacts: () => Promise<Result<readonly ArtifactFacts[], Refusal>>,
  ): Promise<Result<Metadata, Refusal>> {
    const { blocks } = this.#parts
    if (!blocks.mayAffect(artifactDirectory)) return ok(metadata)
    const facts = blocks.hasChecksums ? await readFacts() : ok([])
    if (!facts.ok) return facts
    const derive = () => {
      const files = facts.value.flatMap((each) => each.files)
      const byVersion = Map.groupBy(files, ({ baseVersion }) => baseVersion)
      const isBlocked = (version: string) =>
        this.blockOnVersion(artifactDirectory, version, byVersion.get(version) ?? []) !== undefined
      return withoutVersions(metadata, isBlocked)
    }
    return ok(this.#unblocked.of([metadata, blocks.all, ...facts.value], derive))
  }

  hasBlockedBuild(artifactDirectory: string, { files }: ArtifactFacts): boolean {
    if (!this.#parts.blocks.mayAffect(artifactDirectory)) return false
    return files.some((file) => this.blockOnVersion(artifactDirectory, file.fileVersion, [file]))
  }

  /**
   * Removes blocked builds from the facts, so that a SNAPSHOT resolves to its newest unblocked
   * build. A file kind that only blocked builds have is kept, so that clients see why it is denied.
   */
  listedBuilds(artifactDirectory: string, facts: ArtifactFacts): ArtifactFacts {
    if (!this.#parts.blocks.mayAffect(artifactDirectory)) return facts
    const builds = Map.groupBy(facts.files, ({ fileVersion }) => fileVersion)
    const served = new Set(
      [...builds].flatMap(([build, buildFiles]) =>
        this.blockOnVersion(artifactDirectory, build, buildFiles) === undefined ? buildFiles : [],
      ),
    )
    const kindOf = (file: FileFact) => file.baseVersion + endingOf(file)
    const servedKinds = new Set([...served].map(kindOf))
    const files = facts.files.filter((file) => served.has(file) || !servedKinds.has(kindOf(file)))
    return files.length === facts.files.length ? facts : { files, marks: facts.marks }
  }

  /** Removes the versions that are too new from an upstream's metadata. */
  async listedByUpstream(
    holder: ProxyRepository,
    layout: MetadataPath,
    metadata: Metadata,
    redirectedTo: string | undefined,
  ): Promise<Metadata> {
    let listed = metadata
    for (const proxy of this.#governingProxies(holder, redirectedTo)) {
      listed = await this.#parts.minimumAge.filter({ proxy, holder }, layout, listed)
    }
    return listed
  }

  /** Counts a request that is served a file. `found` is absent while the file is still arriving. */
  countUse(use: Use, { repository, layout }: FileToCheck, found?: FoundFile): void {
    const { counter } = this.#parts
    const { principal, user = principal.name, isDownload } = use
    if (layout.kind === 'artifact') {
      const { partitionKey } = found?.place ?? recordKeyOf(repository, layout)
      counter.count(partitionKey, layout, user, isDownload)
    } else {
      counter.countOther(repository, layout, user, isDownload)
    }
  }

  /** Keeps a publisher from taking back a file that leaves. If false, await `handOut`. */
  tryHandOut(use: Purpose, { place, stored }: FoundFile): boolean {
    const leaves = use === 'uncounted' || use.isDownload || use.isConditional
    return !leaves || this.#parts.recentFiles.tryHandOut(place, stored.record)
  }

  handOut({ place, stored }: FoundFile): Promise<Refusal | undefined> {
    return this.#parts.recentFiles.handOut(place, stored.record)
  }

  /** Makes a release immutable before it is served. Fails if the file has just been replaced. */
  async sealForDownload(use: Purpose, found: FoundFile): Promise<Refusal | undefined> {
    if (found.isFinal || use === 'uncounted') return undefined
    if (!use.isDownload && !use.isConditional) return undefined
    return (await this.#parts.firstDownloads.record(found)) ? undefined : FILE_CONTENDED.error
  }
}

function toBlocked(block: Block | undefined): Blocked {
  return block && { target: block.target, reason: block.reason }
}
