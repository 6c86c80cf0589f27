/** Connects what decides which artifacts stay: trash, clean-up, quotas, blocks, download counts. */

import { bytesToFree } from '../base/disk-shortage.ts'
import type { Jobs } from '../base/jobs.ts'
import { err, ok, type Result } from '../base/result.ts'
import type { AdminMethod, AuditRecorder, InlineContext, WriteAudit } from '../slice/index.ts'
import { AdvisoryStore } from './advisories/osv/advisory-store.ts'
import type { BuildCaches } from './build-cache/build-caches.ts'
import { Cleanup } from './lifecycle/cleanup/cleanup.ts'
import { cleanupMethod } from './lifecycle/cleanup/cleanup-admin.ts'
import { CleanupSchedule } from './lifecycle/cleanup/cleanup-schedule.ts'
import { checkLimits } from './lifecycle/cleanup/rule-limits.ts'
import { promotionMethod, type WarnOfFindings } from './lifecycle/promotion/promotion-admin.ts'
import { type Refusal, refusal } from './model/refusal.ts'
import { blockMethods } from './policy/blocks/block-admin.ts'
import { BlockStore } from './policy/blocks/block-store.ts'
import { Blocks } from './policy/blocks/blocks.ts'
import { CountGaps } from './policy/usage/count-gaps.ts'
import { DownloadCounter } from './policy/usage/download-counter.ts'
import { DownloadStore } from './policy/usage/download-store.ts'
import { usageMethod } from './policy/usage/usage-admin.ts'
import type { ProxyStorage } from './proxy/index.ts'
import { Quotas } from './repositories/quotas.ts'
import type { HostedRepository, Member, Repositories } from './repositories/repository.ts'
import type { RepositoryRegistry, SettingsHooks } from './repositories/repository-registry.ts'
import {
  type MinVersion,
  minVersionOf,
  newestOf,
  VersionGuard,
  WITH_BLOCKS,
} from './repositories/version-guard.ts'
import { warningsOn } from './repositories/warnings.ts'
import type { Amount } from './store/entry-move.ts'
import type { FactSource } from './store/facts.ts'
import type { ArtifactStore } from './store/store.ts'
import type { Tree } from './store/tree.ts'
import { Remover } from './write/trash/remover.ts'
import { Trash } from './write/trash/trash.ts'
import { trashMethods } from './write/trash/trash-admin.ts'
import { TrashExpiry } from './write/trash/trash-expiry.ts'
import { newDeletion } from './write/trash/trash-index.ts'

export type LifecycleParts = {
  readonly context: Pick<InlineContext, 'control' | 'map' | 'log' | 'hosting'>
  readonly audit: AuditRecorder
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly facts: FactSource
  readonly repositories: Repositories
  readonly storage: Pick<ProxyStorage, 'add'>
  readonly caches?: BuildCaches
  readonly jobs: Jobs
  readonly sleep: (ms: number) => Promise<void>
}

/** The counts of this long are lost in a crash, and are not yet seen on other nodes. */
const FLUSH_INTERVAL_MS = 10_000

/** Asking for free space takes microseconds, and a full disk fails builds. */
const TRASH_INTERVAL_MS = 2_000

/** New rules can be corrected for about this long before they take anything. */
const CLEANUP_INTERVAL_MS = 10 * 60_000

/** The author of what the server does by itself. */
const SERVER = 'aether'

export class Lifecycle {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
  readonly blocks = new Blocks()
  readonly blockStore: BlockStore
  readonly advisories: AdvisoryStore
  readonly guard: VersionGuard
  readonly quotas: Quotas
  readonly remover: Remover
  readonly trash: Trash
  readonly downloads: DownloadStore
  readonly gaps: CountGaps
  readonly counter: DownloadCounter
  readonly #parts: LifecycleParts

  constructor(parts: LifecycleParts) {
    const { context, store, tree, facts, repositories, sleep } = parts
    const { control, map, hosting } = context
    const account = (repository: Member, change: Amount) => this.#account(repository, change)
    const newRequestId = () => store.newRequestId()
    const isShortOfSpace = async () =>
      hosting === undefined || bytesToFree(await hosting.freeSpace()) > 0
    this.#parts = parts
    this.store = store
    this.tree = tree
    this.repositories = repositories
    this.blockStore = new BlockStore({ control, blocks: this.blocks, newRequestId, sleep })
    this.advisories = new AdvisoryStore({ control, store, jobs: parts.jobs, sleep })
    this.guard = new VersionGuard({ hosting, neededVersion: () => this.#neededVersion() })
    this.quotas = new Quotas({ store, tree })
    this.remover = new Remover({
      store,
      tree,
      facts,
      account,
      isShortOfSpace,
      onTrashSkipped: ({ repository, path }) => {
        const subject = `${repository}/${path}`
        parts.audit.enqueue({ by: SERVER, action: 'purge', subject, detail: 'the disk is full' })
      },
      onPruned: (file) =>
        parts.audit.enqueue({ by: SERVER, action: 'clean-up', detail: 'surplus build', ...file }),
    })
    this.trash = new Trash({ store, tree, repositories, account })
    this.downloads = new DownloadStore(store, map)
    this.gaps = new CountGaps({ control, newRequestId, nowMs: () => store.nowMs() })
    this.counter = new DownloadCounter(this.downloads, store, this.gaps)
  }

  /** Resolves when the blocks are in force. Its jobs run until their owner closes them. */
  async open(): Promise<void> {
    const { context, store, repositories, jobs } = this.#parts
    const { log, hosting } = context
    await Promise.all([this.blockStore.open(), this.advisories.open()])
    for (const [repository, settings] of Object.entries(repositories.settings)) {
      for (const warning of this.hooks.warnings(settings)) log.warn({ repository }, warning)
    }
    const expiry = new TrashExpiry({
      trash: this.trash,
      caches: this.#parts.caches?.eviction,
      clock: store,
      hosting,
      audit: this.#auditAs('purge'),
      log,
    })
    const run = (repository: HostedRepository, isCancelled: () => boolean) =>
      this.#cleanUp(repository, isCancelled)
    const schedule = new CleanupSchedule({ store, repositories, run })
    jobs.start({
      name: 'download-counts',
      intervalMs: FLUSH_INTERVAL_MS,
      run: async () => ((await this.flushDownloads()) ? undefined : err({ reason: NOT_WRITTEN })),
      failure: 'the counts of downloads are written later',
      backOff: { firstMs: FLUSH_INTERVAL_MS, maxMs: 3 * FLUSH_INTERVAL_MS },
    })
    jobs.start({
      name: 'trash-expiry',
      intervalMs: TRASH_INTERVAL_MS,
      run: (signal) => expiry.poll(() => signal.aborted),
      failure: 'the trash could not be purged',
      backOff: 'none',
    })
    jobs.start({
      name: 'clean-up',
      intervalMs: CLEANUP_INTERVAL_MS,
      run: (signal) => schedule.poll(() => signal.aborted),
      failure: 'a clean-up has stopped; it goes on within an hour',
      backOff: 'none',
    })
  }

  /** Writes the last counts. When this resolves nothing more is written. */
  async close(): Promise<void> {
    this.blockStore.close()
    this.advisories.close()
    await Promise.all([
      this.quotas.close(),
      this.counter.flush(),
      this.#parts.caches?.counts.flush(),
    ])
  }

  readonly flushDownloads = (): Promise<boolean> => this.counter.flush()

  readonly artifactsInUse = async (): Promise<Result<readonly string[], Refusal>> => {
    const found = await this.#parts.context.hosting?.artifactsInUse()
    if (found === undefined) return err(OLD_NODE)
    return found.ok ? found : err(refusal('unavailable', `${found.error.reason}. Try again.`))
  }

  readonly hooks: SettingsHooks = {
    apply: async (name, settings, write) => {
      const isNewCache = settings?.type === 'cache' && !this.repositories.caches.has(name)
      const unused = isNewCache ? await this.#parts.caches?.checkUnused(name) : undefined
      if (unused?.ok === false) return unused
      const before = this.#hosted(name)?.quota
      const written = await this.guard.change(minVersionOf(settings), write)
      const after = this.#hosted(name)
      if (written.ok && after?.quota && after.quota !== before) await this.quotas.recount(after)
      return written
    },
    check: async (name) => {
      const repository = this.#hosted(name)
      return repository === undefined ? [] : checkLimits(this.store, this.tree, repository)
    },
    warnings: (settings) => warningsOn(settings, this.advisories.records.set !== undefined),
    figures: async (name) => {
      const { caches } = this.#parts
      if (caches !== undefined && this.repositories.caches.has(name)) return caches.figures(name)
      const repository = this.#hosted(name)
      const used = repository?.quota ? await this.quotas.usedBytes(repository) : undefined
      return used?.ok ? { usedBytes: used.value } : {}
    },
  }

  #hosted(name: string): HostedRepository | undefined {
    return this.repositories.hosted().find((repository) => repository.name === name)
  }

  async #neededVersion(): Promise<Result<MinVersion, Refusal>> {
    const blocks = await this.blockStore.list()
    if (!blocks.ok) return blocks
    const ofSettings = Object.values(this.repositories.settings).map(minVersionOf)
    return ok(newestOf([blocks.value.length > 0 ? WITH_BLOCKS : undefined, ...ofSettings]))
  }

  async #account(repository: Member, change: Amount): Promise<Result<void, Refusal>> {
    if (repository.type === 'hosted') return this.quotas.charge(repository, change.bytes)
    this.#parts.storage.add(repository, change)
    return ok(undefined)
  }

  async #cleanUp(repository: HostedRepository, isCancelled: () => boolean) {
    const { store, tree, repositories, remover, blocks } = this
    const { downloads, gaps, flushDownloads, artifactsInUse } = this
    const deletion = newDeletion(store, SERVER, 'clean-up')
    const cleanup = new Cleanup(
      {
        store,
        tree,
        repositories,
        remover,
        blocks,
        downloads,
        gaps,
        flushDownloads,
        artifactsInUse,
      },
      { repository, deletion, isScheduled: true, isCancelled, audit: this.#auditAs('clean-up') },
    )
    return cleanup.run()
  }

  /** Audits what the server does by itself. */
  #auditAs(action: string): WriteAudit {
    return (subject, more) => this.#parts.audit.record({ by: SERVER, action, subject, ...more })
  }
}

const NOT_WRITTEN = 'the disk is full, or too few nodes answer'

const OLD_NODE = refusal('policy', 'This node runs an older Aether. Upgrade all nodes first.')

/** The getters are called for each request, since the service may be started again. */
export function lifecycleMethods(
  lifecycle: () => Lifecycle,
  registry: () => RepositoryRegistry,
  warnOfFindings: WarnOfFindings,
): readonly AdminMethod[] {
  return [
    ...trashMethods(lifecycle),
    cleanupMethod(lifecycle, registry),
    ...blockMethods(lifecycle),
    promotionMethod(lifecycle, warnOfFindings),
    usageMethod(lifecycle),
  ]
}
