import type { Plan } from '../../../base/plan.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { neededBySites } from '../../bundles/site-needs.ts'
import type { SiteStoreParts } from '../../bundles/site-store.ts'
import { parseLayout } from '../../model/layout.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { versionsAt } from '../../model/version-membership.ts'
import { isFetched } from '../../policy/private-groups.ts'
import { importedDownloadMs, uncountedUntilMs } from '../../policy/usage/imported-use.ts'
import { type ProxyStorage, usePeriodMsOf } from '../../proxy/proxy-storage.ts'
import { reasonByTime } from '../../repositories/cleanup-rules.ts'
import type { Member } from '../../repositories/repository.ts'
import { type Amount, addAmounts, NOTHING } from '../../store/entry-move.ts'
import { recordKeyOf } from '../../store/partition-key.ts'
import { decodeRecord, type FileRecord } from '../../store/record.ts'
import type { Entry } from '../../store/store.ts'
import {
  firstOf,
  forEachConcurrently,
  type Stream,
  streamVersions,
  walkDirectories,
} from '../../store/walk.ts'
import { isSbtOrIvyVersion } from '../../store/whole-versions.ts'
import { isRecent } from '../../write/deploy/replacement.ts'
import type { RemovalCause } from '../../write/removal.ts'
import { admitFile } from '../../write/trash/selection.ts'
import { JarsInUse } from './jars-in-use.ts'
import type { KeptList } from './kept-list.ts'
import type { RuleCheckParts } from './rule-check.ts'
import type { RuleLimits } from './rule-limits.ts'
import { IN_USE, LISTED_MAX, RESTORED, type SurplusBuildsParts } from './surplus-builds.ts'

export type FileExpiryParts = SiteStoreParts &
  RuleCheckParts &
  SurplusBuildsParts & { readonly storage: ProxyStorage }

type FileExpiryOptions = {
  readonly repository: Member
  /** Undefined for a dry run. */
  readonly cause: RemovalCause | undefined
  readonly isScheduled: boolean
  readonly isCancelled: () => boolean
  readonly plan?: Plan | undefined
  readonly limits: RuleLimits
  readonly kept: KeptList
  readonly onProgress?: ((progress: { message: string; done: number }) => void) | undefined
}

/** The files that expired, or would. `listed` has the first `LISTED_MAX`. */
export type ExpiredFiles = Amount & {
  readonly keptFiles: number
  readonly isPermanent: boolean
  readonly listed: readonly { readonly artifact: string; readonly bytes: number }[]
}

export const INTERRUPTED = refusal('unavailable', 'The cleanup was interrupted.')

/**
 * Applies `keepFilesAge` and `keepFilesUsed` to a proxy's cached files, which are evicted, or to
 * the hosted files that belong to no version, which go to the trash.
 */
export class FileExpiry {
  readonly #parts: FileExpiryParts
  readonly #options: FileExpiryOptions
  readonly #inUse: JarsInUse
  readonly #listed: ExpiredFiles['listed'][number][] = []
  #amount = NOTHING
  #examinedFiles = 0
  #countedSinceMs = 0
  #siteByName: ReadonlyMap<string, string> = new Map()

  constructor(parts: FileExpiryParts, options: FileExpiryOptions) {
    this.#parts = parts
    this.#options = options
    this.#inUse = new JarsInUse(parts)
  }

  async run(): Promise<Result<ExpiredFiles, Refusal>> {
    const { store, storage, downloads, flushDownloads } = this.#parts
    const { repository, cause } = this.#options
    const isPermanent = repository.type === 'proxy'
    await Promise.all([storage.flush(), flushDownloads()])
    const since = isPermanent ? ok(0) : await downloads.rawFilesSinceMs()
    if (!since.ok) return since
    this.#countedSinceMs = since.value ?? store.nowMs()
    const sites = await neededBySites(this.#parts, repository.name)
    if (!sites.ok) return sites
    this.#siteByName = sites.value
    const done = await forEachConcurrently(this.#expiredFiles(), (file) => this.#remove(file))
    if (isPermanent && cause) storage.auditEviction(repository, this.#amount, cause.actor.name)
    if (!done.ok) return done
    const keptFiles = this.#examinedFiles - this.#amount.files
    return ok({ ...this.#amount, keptFiles, isPermanent, listed: this.#listed })
  }

  async *#expiredFiles(): Stream<Entry> {
    const { store, tree, pace } = this.#parts
    const { repository, isCancelled, limits, kept, onProgress } = this.#options
    for await (const directory of walkDirectories(tree, repository.name, '')) {
      if (!directory.ok) return yield directory
      for await (const found of streamVersions(store, repository.name, directory.value)) {
        if (!found.ok) return yield found
        const isLeftToVersionRules = await this.#isHostedVersion(directory.value, found.value)
        if (!isLeftToVersionRules.ok) return yield isLeftToVersionRules
        for (const file of isLeftToVersionRules.value ? [] : found.value.files) {
          await pace.pause()
          if (isCancelled()) return yield err(INTERRUPTED)
          this.#examinedFiles += 1
          onProgress?.({ message: 'examining files', done: this.#examinedFiles })
          const exemption = limits.reasonToSkipFile(file.sortKey)
          const reason = exemption ? ok(exemption) : await this.#reasonToKeep(file)
          if (!reason.ok) return yield reason
          if (reason.value === undefined) yield ok(file)
          else kept.add(file.sortKey, reason.value, !!exemption)
        }
      }
    }
  }

  /** Reports whether these files of a directory are a hosted version, or lie within one. */
  async #isHostedVersion(
    directory: string,
    { version }: { readonly version: string | undefined },
  ): Promise<Result<boolean, Refusal>> {
    const { store, tree } = this.#parts
    const { name, type } = this.#options.repository
    if (type === 'proxy' || version !== undefined) return ok(type === 'hosted')
    for (const { artifactDirectory, version } of versionsAt(directory)) {
      const mavenFiles = await firstOf(streamVersions(store, name, artifactDirectory, version))
      if (!mavenFiles.ok) return mavenFiles
      if (mavenFiles.value !== undefined) return ok(true)
      const isOther = await isSbtOrIvyVersion(
        tree,
        { repository: name, artifactDirectory },
        version,
      )
      if (!isOther.ok || isOther.value) return isOther
    }
    return ok(false)
  }

  async #reasonToKeep({
    sortKey: path,
    value,
  }: Entry): Promise<Result<string | undefined, Refusal>> {
    const { repository } = this.#options
    const reason = this.#reasonByRecord(decodeRecord(value))
    if (reason !== undefined) return ok(reason)
    const layout = parseLayout(path)
    const isArtifact = repository.type === 'proxy' && layout.kind === 'artifact'
    const name = isArtifact ? versionName(layout.artifactDirectory, layout.fileVersion) : path
    const site = this.#siteByName.get(name)
    if (site !== undefined) return ok(`recorded for the site ${site}`)
    const isInUse = await this.#inUse.has(name)
    return isInUse.ok ? ok(isInUse.value ? IN_USE : undefined) : isInUse
  }

  #reasonByRecord(record: FileRecord): string | undefined {
    const { store, repositories } = this.#parts
    const { repository, isScheduled, plan } = this.#options
    const { timeMs, usedMs = 0, origin, imported } = record
    const nowMs = plan?.timeMs ?? store.reachedMs()
    if (repository.type === 'proxy') {
      // The switch for all proxies can change during a run.
      const current = repositories.proxies().find(({ name }) => name === repository.name)
      if (repository.offline || current?.offline) return 'the proxy is offline'
      if (!isFetched(record)) return 'imported, so the upstream may not have it'
    }
    if (record.isRestored) return RESTORED
    if (isScheduled && imported && isRecent(imported, [], nowMs)) return 'just imported'
    // A version list is only checked again when a build asks for it.
    const recordedMs = Math.max(usedMs, timeMs, origin?.checkedMs ?? 0)
    const times = {
      deployedMs: timeMs,
      // A download within one period after the recorded time has left no trace.
      downloadedMs: Math.max(recordedMs + usePeriodMsOf(repository), importedDownloadMs([record])),
      countedSinceMs: uncountedUntilMs([record], this.#countedSinceMs),
    }
    return reasonByTime(repository.keepFilesAge, repository.keepFilesUsed, times, nowMs)
  }

  async #remove(file: Entry): Promise<Result<unknown, Refusal>> {
    const { store, storage, remover } = this.#parts
    const { repository, cause, plan } = this.#options
    if (!admitFile(plan, file)) return ok(undefined)
    const layout = parseLayout(file.sortKey)
    const stored = store.decode(file)
    if (cause !== undefined) {
      const files = { version: undefined, files: [file] }
      const removed = await (repository.type === 'proxy'
        ? storage.evict(repository, recordKeyOf(repository.name, layout), stored)
        : remover.removeFiles(repository, layout.artifactDirectory, files, { cause }))
      if (!removed.ok || removed.value.files === 0) return removed
    }
    const bytes = stored.record.sizeBytes
    this.#amount = addAmounts(this.#amount, { files: 1, bytes })
    if (this.#listed.length < LISTED_MAX) this.#listed.push({ artifact: file.sortKey, bytes })
    return ok(undefined)
  }
}
