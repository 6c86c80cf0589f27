import { ok, type Result } from '../../base/result.ts'
import type { Principal } from '../../slice/index.ts'
import { idsOf } from '../model/artifact-ids.ts'
import { artifactPath, formatGa, formatGav, parseCoordinates } from '../model/coordinates.ts'
import type { ArtifactFacts } from '../model/file-fact.ts'
import { type ArtifactPath, isRelease, parseLayout } from '../model/layout.ts'
import { invalidValue, type Refusal } from '../model/refusal.ts'
import { mayUseFile } from '../policy/access/group-id.ts'
import { maySeeBlockOn } from '../policy/access/hidden-blocks.ts'
import { findReadable } from '../policy/access/readable.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import { redirectTarget } from '../repositories/redirect-target.ts'
import {
  type Member,
  membersOf,
  type ProxyRepository,
  proxiesOf,
  type Repositories,
  type Repository,
} from '../repositories/repository.ts'
import { exclusiveElsewhere } from '../repositories/upstream-policy.ts'
import type { FactSource } from '../store/facts.ts'
import { partitionKeyOf, recordKeyOf } from '../store/partition-key.ts'
import type { Origin } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { walkDirectories } from '../store/walk.ts'
import type { ExcludedUpstream } from './claim-advice.ts'
import { expireCopies, inMavenAndIvyLayout } from './mutable-copies.ts'
import type { Ownership } from './ownership.ts'

type ArtifactSourcesParts = {
  readonly repositories: Repositories
  readonly ownership: Ownership
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly facts: FactSource
  readonly policy: DownloadPolicy
}

/** Where a version comes from, determined without contacting any upstream. */
export type Source = {
  readonly artifact: string
  /** The repository through which the version is resolved. */
  readonly through: string
  /** The block on the version, if any. */
  readonly blocked?: { readonly target: string; readonly reason: string } | undefined
  /**
   * The reason if an advisory denies the jar, or `private_groups` or `exclusive` denies the copy.
   */
  readonly refused?: string | undefined
  /** The member that has the version. `url` is the upstream from which it was fetched. */
  readonly found?: {
    readonly repository: string
    readonly publisher: string
    readonly timeMs: number
    readonly url?: string
  }
  /** Whether the caller may not read the artifact in some members of the repository. */
  readonly hasHiddenMembers?: boolean
  /** The proxies that are queried for files of the version that are not stored here. */
  readonly asked: readonly string[]
  /** The proxies that are not queried, each with the reason. */
  readonly spared: readonly {
    readonly repository: string
    readonly reason: string
    readonly remedy?: string | undefined
    readonly isOffline?: boolean
  }[]
}

/** The artifacts deployed here, as `groupId:artifactId`, and whether the list is complete. */
export type Deployed = { readonly artifacts: readonly string[]; readonly isComplete: boolean }

/** Limit on scanned directories. It covers most repositories, and takes about a second. */
const DIRECTORIES_MAX = 2_000

const FROM_ELSEWHERE = 'this artifact or its groupId comes from another repository'
const EXCLUSIVE = 'the groupId is exclusive to another proxy'

/** Reports where artifacts come from, lists the deployed artifacts, and expires cached files. */
export class ArtifactSources {
  readonly #parts: ArtifactSourcesParts

  constructor(parts: ArtifactSourcesParts) {
    this.#parts = parts
  }

  async explain(through: string, text: string): Promise<Result<Source, Refusal>> {
    const layout = parseArtifactLayout(text)
    if (!layout.ok) return layout
    const repository = this.#parts.repositories.find(through)
    return repository.ok ? this.#findSource(repository.value, layout.value) : repository
  }

  /**
   * Explains like `explain`, but omits whatever a request for the file would hide from the caller.
   */
  async explainTo(
    caller: Principal,
    through: string,
    text: string,
  ): Promise<Result<Source, Refusal>> {
    const layout = parseArtifactLayout(text)
    if (!layout.ok) return layout
    const { repositories } = this.#parts
    const repository = findReadable(repositories, caller, through, layout.value.coordinates)
    if (!repository.ok) return repository
    const source = await this.#findSource(repository.value, layout.value)
    if (!source.ok) return source
    const maySeeBlock = await maySeeBlockOn(this.#parts, caller, layout.value.artifactDirectory)
    if (!maySeeBlock.ok) return maySeeBlock
    const { found, blocked, asked } = source.value
    // `exclusive` is a setting, which says nothing about the artifact. Only its proxy is hidden.
    const isExclusiveElsewhere = (name: string) =>
      proxiesOf(repository.value).some(
        (it) => it.name === name && exclusiveElsewhere(it, layout.value),
      )
    const spared: Source['spared'] = source.value.spared.map((it) =>
      isExclusiveElsewhere(it.repository) ? { repository: it.repository, reason: EXCLUSIVE } : it,
    )
    // A reason with a remedy names other repositories, and reveals that the artifact is there.
    const revealing = spared.filter(({ remedy }) => remedy !== undefined)
    const bySettings = spared.filter(({ remedy }) => remedy === undefined)
    const maySeeArtifact =
      found !== undefined ||
      repositories.hosted().some(({ name }) => mayUseFile(caller, 'read', name, layout.value))
    const revealingNames = revealing.map((each) => each.repository)
    const whole = repositories.find(through)
    const visible = {
      ...source.value,
      blocked: maySeeBlock.value ? blocked : undefined,
      hasHiddenMembers:
        whole.ok && membersOf(whole.value).length > membersOf(repository.value).length,
    }
    // A hidden artifact must look like an unknown artifact, for which these proxies are queried.
    if (!maySeeArtifact)
      return ok({ ...visible, asked: [...asked, ...revealingNames], spared: bySettings })
    const redacted = revealingNames.map((name) => ({ repository: name, reason: FROM_ELSEWHERE }))
    return ok({ ...visible, spared: [...bySettings, ...redacted] })
  }

  async #findSource(
    repository: Repository,
    layout: ArtifactPath,
  ): Promise<Result<Source, Refusal>> {
    const { ownership, facts, policy } = this.#parts
    const verdict = await ownership.judge(proxiesOf(repository), layout)
    if (!verdict.ok) return verdict
    const { groupId, artifactId, version } = layout.coordinates
    const jar = parseLayout(artifactPath({ groupId, artifactId, version, extension: 'jar' }))
    const source = {
      artifact: formatGav(layout.coordinates),
      through: repository.name,
      blocked: policy.blockOnVersion(layout.artifactDirectory, version, []),
      ...describeUpstreams(verdict.value.queried, verdict.value.excluded),
    }
    let restrictedCopyMessage: string | undefined
    const substitute = await this.#findSubstitute(repository, layout)
    if (!substitute.ok) return substitute
    const replaced = substitute.value?.standsInFor ?? []
    for (const member of membersOf(repository).filter(({ name }) => !replaced.includes(name))) {
      const versionFacts = await facts.ofVersion(
        member.name,
        layout.artifactDirectory,
        layout.baseVersion,
      )
      if (!versionFacts.ok) return versionFacts
      const path = representativePath(versionFacts.value, version)
      if (path === undefined) continue
      const place = { partitionKey: partitionKeyOf(member.name, layout.artifactDirectory), path }
      const stored = await this.#parts.store.file(place)
      if (!stored.ok) return stored
      if (stored.value === undefined) continue
      const restriction = policy.restrictionOnCopy(member.name, layout, stored.value.record)
      if (restriction !== undefined) {
        restrictedCopyMessage = `The copy in ${member.name} is not served: ${restriction.reason}.`
        continue
      }
      const { publisher, timeMs, origin } = stored.value.record
      const url = origin === undefined ? {} : { url: origin.url }
      const files = versionFacts.value.files.filter(({ fileVersion }) => fileVersion === version)
      const blocked = policy.blockOnVersion(layout.artifactDirectory, version, files)
      const refused = this.#governingMembers(member, origin)
        .map((each) => policy.checkBeforeFetch(each, jar))
        .find((each) => each !== undefined)
      return ok({
        ...source,
        blocked,
        refused: refused?.detail,
        found: { repository: member.name, publisher, timeMs, ...url },
      })
    }
    return ok({
      ...source,
      refused: restrictedCopyMessage ?? policy.checkBeforeFetch(repository, jar)?.detail,
    })
  }

  /**
   * Returns the origin of a copy that a member supplied while earlier members were failing. The
   * group serves that copy even if they have the file by now. If no proxy has the file, its POM
   * decides.
   */
  async #findSubstitute(
    repository: Repository,
    layout: ArtifactPath,
  ): Promise<Result<Origin | undefined, Refusal>> {
    const { store, policy } = this.#parts
    const { groupId, artifactId, version } = layout.coordinates
    const pom = parseLayout(artifactPath({ groupId, artifactId, version, extension: 'pom' }))
    for (const file of isRelease(layout) ? [layout, pom] : []) {
      const copies: { readonly name: string; readonly origin: Origin | undefined }[] = []
      for (const { name } of proxiesOf(repository)) {
        const copy = await store.file(recordKeyOf(name, file))
        if (!copy.ok) return copy
        if (copy.value === undefined || policy.restrictionOnCopy(name, file, copy.value.record))
          continue
        copies.push({ name, origin: copy.value.record.origin })
      }
      const [first] = copies
      if (first === undefined) continue
      const served = copies.find(({ origin }) => origin?.standsInFor?.includes(first.name)) ?? first
      return ok(served.origin)
    }
    return ok(undefined)
  }

  /**
   * Returns the repositories whose rules apply to a stored file: its own member, the proxy for a
   * redirect's target, and the failing group members that were skipped to fetch it.
   */
  #governingMembers(member: Member, origin: Origin | undefined): readonly Member[] {
    const { repositories } = this.#parts
    const target =
      member.type === 'proxy'
        ? redirectTarget(repositories, member, origin?.redirectedTo)
        : undefined
    const skipped = repositories.proxies().filter(({ name }) => origin?.standsInFor?.includes(name))
    return target ? [member, target.proxy, ...skipped] : [member, ...skipped]
  }

  /**
   * Returns the deployed artifacts, sorted. Skips admin-only repositories, which contain only
   * services that no upstream has.
   */
  async deployed(): Promise<Result<Deployed, Refusal>> {
    const found = new Set<string>()
    let directoryCount = 0
    for (const { name, adminOnly } of this.#parts.repositories.hosted()) {
      if (adminOnly) continue
      for await (const artifact of this.#artifactsIn(name)) {
        if (!artifact.ok) return artifact
        if (artifact.value !== undefined) found.add(artifact.value)
        directoryCount += 1
        if (directoryCount >= DIRECTORIES_MAX)
          return ok({ artifacts: [...found].sort(), isComplete: false })
      }
    }
    return ok({ artifacts: [...found].sort(), isComplete: true })
  }

  /** Yields one result per directory: its artifact's name, or undefined if it has no versions. */
  async *#artifactsIn(
    repository: string,
  ): AsyncGenerator<Result<string | undefined, Refusal>, void, void> {
    for await (const directory of walkDirectories(this.#parts.tree, repository, '')) {
      if (!directory.ok) return yield directory
      const versions = await this.#parts.facts.versions(repository, directory.value)
      if (!versions.ok) return yield versions
      yield ok(versions.value.size > 0 ? formatGa(idsOf(directory.value)) : undefined)
    }
  }

  /**
   * Expires all cached files of an artifact (`groupId:artifactId`) that can change, so that the next
   * request revalidates them with the upstreams. Returns the artifact's directory.
   */
  async expire(artifact: string): Promise<Result<string, Refusal>> {
    // The parser requires a version, which does not affect the artifact's directory.
    const layout = parseArtifactLayout(`${artifact}:1`)
    if (!layout.ok) return layout
    const directories = inMavenAndIvyLayout(layout.value.artifactDirectory)
    for (const { name: repository } of this.#parts.repositories.proxies()) {
      for (const artifactDirectory of directories) {
        const expired = await expireCopies(this.#parts, { repository, artifactDirectory })
        if (!expired.ok) return expired
      }
    }
    return ok(layout.value.artifactDirectory)
  }
}

/** Lists the proxies that are queried, and why each other proxy is not. */
function describeUpstreams(
  allowed: readonly ProxyRepository[],
  excluded: readonly ExcludedUpstream[],
): Pick<Source, 'asked' | 'spared'> {
  const exclusions = excluded.map(({ proxy, reason, remedy }) => {
    return { repository: proxy.name, reason, ...(remedy !== undefined && { remedy }) }
  })
  const offlineExclusions = allowed
    .filter((proxy) => proxy.offline)
    .map(({ name }) => ({ repository: name, reason: 'it is offline', isOffline: true }))
  return {
    asked: allowed.filter((proxy) => !proxy.offline).map(({ name }) => name),
    spared: [...exclusions, ...offlineExclusions],
  }
}

function parseArtifactLayout(text: string): Result<ArtifactPath, Refusal> {
  const coordinates = parseCoordinates(text)
  if (!coordinates.ok) return invalidValue(text, coordinates.error.detail)
  const layout = parseLayout(artifactPath(coordinates.value))
  if (layout.kind === 'artifact') return ok(layout)
  return invalidValue(text, `"${text}" does not identify an artifact.`)
}

/** Returns the path of the version's POM, or of any of its files if it has no POM. */
function representativePath({ files }: ArtifactFacts, version: string): string | undefined {
  const versionFiles = files.filter(
    (each) => each.baseVersion === version || each.fileVersion === version,
  )
  return (versionFiles.find(({ extension }) => extension === 'pom') ?? versionFiles[0])?.path
}
