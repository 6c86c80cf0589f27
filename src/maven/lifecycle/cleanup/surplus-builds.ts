import type { Pace } from '../../../base/pace.ts'
import type { Plan } from '../../../base/plan.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { Needed } from '../../dependencies/stored-needs.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { isComplete, isNamed } from '../../model/completeness.ts'
import type { ArtifactFacts, FileFact } from '../../model/file-fact.ts'
import { newestTimeMs } from '../../model/metadata/metadata.ts'
import { SnapshotBuilds } from '../../model/metadata/snapshot-builds.ts'
import { type Refusal, storeRefusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import type { DownloadPolicy } from '../../policy/download-policy.ts'
import type { HostedRepository } from '../../repositories/repository.ts'
import { type Amount, addAmounts, amountIn, NOTHING } from '../../store/entry-move.ts'
import type { FactSource } from '../../store/facts.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import { completeKey, decodeRecord, encodeMark } from '../../store/record.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { firstOf, streamVersions } from '../../store/walk.ts'
import { isRecent } from '../../write/deploy/replacement.ts'
import type { RemovalCause } from '../../write/removal.ts'
import type { Remover } from '../../write/trash/remover.ts'

export type SurplusBuildsParts = {
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly policy: DownloadPolicy
  readonly remover: Remover
  readonly pace: Pace
}

type SurplusBuildsOptions = {
  readonly repository: HostedRepository
  readonly buildsMax: number
  readonly plan: Plan | undefined
  /** The cause recorded for removed builds. Undefined for a dry run. */
  readonly cause: RemovalCause | undefined
  /**
   * Reports whether an application runs `g:a:v`. `v` is a timestamped build, or the base version if
   * the running build is unknown.
   */
  readonly isInUse: (artifact: string) => Promise<Result<boolean, Refusal>>
  /** Returns the reason why the build with this timestamped version is needed, if it is. */
  readonly reasonToKeep: (artifactDirectory: string, build: string) => string | undefined
  readonly onNeeded: (needed: Needed) => void
}

type TrimmedVersion = { readonly artifact: string; readonly builds: number; readonly bytes: number }

/** The builds that were removed, or would be, and the versions that they belong to. */
export type BuildsReport = Amount & {
  readonly builds: number
  readonly versions: number
  /** The first `LISTED_MAX` versions. */
  readonly listed: readonly TrimmedVersion[]
}

/**
 * Limit on the entries in a report, enough to check the rules. The trash lists all removed
 * versions.
 */
export const LISTED_MAX = 1_000

export const RESTORED = 'restored by name, and stays until someone deletes it'

export const IN_USE = 'needed to run or roll back an application'

/**
 * Applies `snapshot_builds_max` to stored versions. It keeps the builds that are running, needed,
 * restored, still being deployed, or served in place of blocked builds.
 */
export class SurplusBuilds {
  readonly #parts: SurplusBuildsParts
  readonly #options: SurplusBuildsOptions
  readonly #listed: TrimmedVersion[] = []
  #removedAmount = NOTHING
  #builds = 0
  #versions = 0

  constructor(parts: SurplusBuildsParts, options: SurplusBuildsOptions) {
    this.#parts = parts
    this.#options = options
  }

  get report(): BuildsReport {
    return {
      ...this.#removedAmount,
      builds: this.#builds,
      versions: this.#versions,
      listed: this.#listed,
    }
  }

  /** Removes the surplus builds of one version. A dry run only counts them. */
  async trim(artifactDirectory: string, version: string): Promise<Result<void, Refusal>> {
    const { store, facts, remover, pace } = this.#parts
    const { repository, cause, plan } = this.#options
    await pace.pause()
    const versionFacts = await facts.ofVersion(repository.name, artifactDirectory, version)
    if (!versionFacts.ok) return versionFacts
    const stored = await firstOf(streamVersions(store, repository.name, artifactDirectory, version))
    if (!stored.ok) return stored
    const restored = stored.value?.files.filter(({ value }) => decodeRecord(value).isRestored)
    const surplus = await this.#findRemovableFiles(
      artifactDirectory,
      version,
      versionFacts.value,
      new Set(restored?.map(({ sortKey }) => sortKey)),
    )
    if (!surplus.ok) return surplus
    if (surplus.value.length === 0) return ok(undefined)
    const paths = new Set(surplus.value.map(({ path }) => path))
    if (plan?.admit([...paths].sort()) === false) return ok(undefined)
    const files = stored.value?.files.filter(({ sortKey }) => paths.has(sortKey)) ?? []
    if (cause !== undefined) {
      const marked = await this.#keepListed(artifactDirectory, version, versionFacts.value, paths)
      if (!marked.ok) return marked
      const selected = { version, files }
      const removed = await remover.removeFiles(repository, artifactDirectory, selected, { cause })
      if (!removed.ok) return removed
    }
    const builds = new Set(surplus.value.map(({ fileVersion }) => fileVersion)).size
    this.#addToReport(versionName(artifactDirectory, version), builds, amountIn(files))
    return ok(undefined)
  }

  async #findRemovableFiles(
    artifactDirectory: string,
    baseVersion: string,
    facts: ArtifactFacts,
    restoredPaths: ReadonlySet<string>,
  ): Promise<Result<readonly FileFact[], Refusal>> {
    const { store } = this.#parts
    const { buildsMax, isInUse, reasonToKeep, onNeeded } = this.#options
    const directory = { ...idsOf(artifactDirectory), baseVersion }
    const allBuilds = new SnapshotBuilds(facts, directory)
    const surplus = allBuilds.surplus(buildsMax)
    if (surplus.length === 0) return ok(surplus)
    const fallbackFiles = this.#findFallbackFiles(artifactDirectory, baseVersion, facts)
    const kept = new Set<FileFact | undefined>(fallbackFiles)
    const isVersionInUse = await isInUse(versionName(artifactDirectory, baseVersion))
    if (!isVersionInUse.ok) return isVersionInUse
    if (isVersionInUse.value) {
      onNeeded({ artifact: versionName(artifactDirectory, baseVersion), reason: IN_USE })
      return ok([])
    }
    const finishedBuilds = new Set(allBuilds.order.finished.map(({ version }) => version))
    const surplusFiles = new Set(surplus)
    const isSurplus = (file: FileFact) => surplusFiles.has(file)
    for (const { version: build, files } of allBuilds.order.builds) {
      if (!files.some(isSurplus) && !allBuilds.inheritedBy(build).some(isSurplus)) continue
      const artifact = versionName(artifactDirectory, build)
      const isRunning = await isInUse(artifact)
      if (!isRunning.ok) return isRunning
      const restored = files.some(({ path }) => restoredPaths.has(path)) ? RESTORED : undefined
      const reason = isRunning.value ? IN_USE : (restored ?? reasonToKeep(artifactDirectory, build))
      const isDeploying =
        !finishedBuilds.has(build) &&
        isRecent({ timeMs: newestTimeMs(files) }, [], store.reachedMs())
      if (reason === undefined && !isDeploying) continue
      if (reason !== undefined) onNeeded({ artifact, reason })
      for (const file of [...files, ...allBuilds.inheritedBy(build)]) kept.add(file)
    }
    return ok(surplus.filter((file) => !kept.has(file)))
  }

  /**
   * Returns the files that are within the limit when blocked builds do not count, since clients
   * resolve them instead of the blocked builds. Returns nothing if no build is hidden by a block.
   */
  #findFallbackFiles(
    artifactDirectory: string,
    baseVersion: string,
    facts: ArtifactFacts,
  ): readonly FileFact[] {
    const served = this.#parts.policy.listedBuilds(artifactDirectory, facts)
    const hasBlockedBuilds = served !== facts
    if (!hasBlockedBuilds) return []
    const directory = { ...idsOf(artifactDirectory), baseVersion }
    const surplus = new Set(new SnapshotBuilds(served, directory).surplus(this.#options.buildsMax))
    return served.files.filter((file) => !surplus.has(file))
  }

  /**
   * Keeps the version listed after the removal. A version without a POM is listed because of its
   * completion mark, which applies only while some file is no newer than the mark. If the removal
   * takes all such files, the mark is rewritten for the remaining files.
   */
  async #keepListed(
    artifactDirectory: string,
    version: string,
    { files, marks }: ArtifactFacts,
    removed: ReadonlySet<string>,
  ): Promise<Result<unknown, Refusal>> {
    const { store } = this.#parts
    const remaining = files.filter(({ path, quarantined }) => !removed.has(path) && !quarantined)
    const mark = marks.find((each) => each.version === version)
    const staysListed = isComplete(remaining, mark)
    if (staysListed || !isNamed(files, mark)) return ok(undefined)
    const sortKey = completeKey(artifactDirectory, version)
    const value = encodeMark({ timeMs: newestTimeMs(remaining) })
    const partitionKey = partitionKeyOf(this.#options.repository.name, artifactDirectory)
    const written = await store.write(store.artifacts, partitionKey, [
      { kind: 'put', sortKey, value },
    ])
    // A full disk must not stop the removal. The next deploy lists the version again.
    if (written.ok || written.error.kind === 'no-space') return ok(undefined)
    return err(storeRefusal(written.error))
  }

  #addToReport(artifact: string, builds: number, amount: Amount): void {
    this.#versions += 1
    this.#builds += builds
    this.#removedAmount = addAmounts(this.#removedAmount, amount)
    if (this.#listed.length < LISTED_MAX)
      this.#listed.push({ artifact, builds, bytes: amount.bytes })
  }
}
