import type { Jobs } from '../../base/jobs.ts'
import type { MapOperation } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import type { AuditRecorder, InlineContext } from '../../slice/index.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import type { Repositories } from '../repositories/repository.ts'
import { type PartitionKey, partitionKeyOf } from '../store/partition-key.ts'
import { isRestoreRunning } from '../store/restore-state.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { forEachConcurrently, streamPages, walkDirectories } from '../store/walk.ts'
import { type Outbox, sourceOfServer } from './outbox.ts'
import { decodeEvents, deleteEntries, OUTBOX_PREFIX, sourceOfEntry } from './outbox-entry.ts'

export type OutboxRecoveryParts = {
  readonly context: Pick<InlineContext, 'cluster' | 'hosting'>
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly repositories: Repositories
  readonly outbox: Outbox
  readonly audit: AuditRecorder
  readonly jobs: Jobs
  readonly sleep: (ms: number) => Promise<void>
}

type Sources = {
  /**
   * Listed sources that no node reported as its own. A source is one run of the service on a node.
   */
  readonly stopped: readonly string[]
  readonly running: readonly string[]
  /** Whether any node failed to respond. If so, a source in `stopped` may still be running. */
  readonly hasSilentNodes: boolean
}

type SourceFilter = (source: string) => boolean

const NO_SOURCES: Sources = { stopped: [], running: [], hasSilentNodes: false }

/**
 * Partition key, in the space `tree`, with an entry for each source that is running or has left
 * events in the map. Repository names contain no colon, so it cannot collide.
 */
const SOURCES = 'outbox:'

/**
 * Delay before the first recovery, which gives nodes that start together time to reach each other.
 */
const FIRST_RUN_MS = 3_000
const INTERVAL_MS = 60_000

/**
 * Time limit for closing. A node without a majority then stops, and leaves its events to the next
 * start.
 */
const CLOSE_MS_MAX = 1_000

const NOT_STORED = err(refusal('unavailable', 'The audit log is temporarily unavailable.'))

/**
 * Publishes the events that a crashed node or a restored backup left in the outbox. Each event has
 * a stamp that makes publishing it idempotent. It is therefore safe if two nodes recover
 * concurrently, or if a running node is mistaken for dead.
 */
export class OutboxRecovery {
  readonly #parts: OutboxRecoveryParts
  /**
   * Sources whose events were published while a node did not respond. They may add more events, so
   * they stay listed, and the search is repeated once when all nodes respond.
   */
  #presumedStopped: ReadonlySet<string> = new Set()

  constructor(parts: OutboxRecoveryParts) {
    this.#parts = parts
  }

  /** Starts the recovery job, which runs until the owner of `jobs` closes it. */
  open(): void {
    let isRegistered = false
    const job = this.#parts.jobs.add({
      name: 'audit-recovery',
      intervalMs: INTERVAL_MS,
      run: (signal) => {
        if (isRegistered) return this.recover(signal)
        isRegistered = true
        job.wake(FIRST_RUN_MS)
        return this.#addToSources(this.#parts.outbox.source)
      },
      failure: 'audit log entries from a crashed node are delayed',
    })
    job.start(0)
  }

  /** Drains this node's outbox, so that the next start need not search all artifacts. */
  async close(): Promise<void> {
    const { outbox, sleep } = this.#parts
    const deadline = new AbortController()
    const drainAndUnlist = async () => {
      await outbox.drain(deadline.signal)
      if (outbox.isEmpty && !deadline.signal.aborted) await this.#removeFromSources(outbox.source)
    }
    await Promise.race([Promise.allSettled([drainAndUnlist()]), sleep(CLOSE_MS_MAX)])
    deadline.abort()
  }

  async recover(signal: AbortSignal): Promise<Result<unknown, Refusal>> {
    const { outbox } = this.#parts
    const sources = await this.#findSources()
    if (!sources.ok) return sources
    const { stopped, running, hasSilentNodes } = sources.value
    const isHandled = (source: string) => hasSilentNodes && this.#presumedStopped.has(source)
    const hasStoppedSource = stopped.some((source) => !isHandled(source))
    const { needsRecovery } = outbox
    outbox.needsRecovery = false
    // Recover every source that is not running, even if it is not listed. A backup reads the source
    // list after the events, so a restored list may be incomplete.
    const isDue = (source: string) => {
      if (source === outbox.source) return needsRecovery
      return hasStoppedSource && !running.includes(source)
    }
    if (hasStoppedSource || needsRecovery) {
      const published = await this.#publishAll(isDue, signal)
      if (!published.ok) {
        if (needsRecovery) outbox.needsRecovery = true
        return published
      }
    }
    this.#presumedStopped = new Set(hasSilentNodes ? stopped : [])
    if (!hasSilentNodes) await Promise.all(stopped.map((source) => this.#removeFromSources(source)))
    return ok(undefined)
  }

  async #findSources(): Promise<Result<Sources, Refusal>> {
    const { store, outbox, context } = this.#parts
    const listed = await scanAll(store.tree, SOURCES)
    if (!listed.ok) return err(storeRefusal(listed.error))
    const sources = listed.value.map(({ sortKey }) => sortKey)
    const others = sources.filter((source) => source !== outbox.source)
    // List this source again if it is missing: another node may have mistaken this node for dead.
    if (!sources.includes(outbox.source)) await this.#addToSources(outbox.source)
    if (others.length === 0) return ok({ ...NO_SOURCES, stopped: others })
    const restore = await context.hosting.restoreState()
    if (!restore.ok) return err(storeRefusal(restore.error))
    // The stored state is `<backup id> running` or `<backup id> finished`.
    const isRestoring = isRestoreRunning(restore.value)
    if (isRestoring) return ok(NO_SOURCES)
    const { reports, hasSilentNodes } = await context.cluster.indexerReports()
    const running = reports.map(({ serverId }) => sourceOfServer(serverId))
    const stopped = others.filter((source) => !running.includes(source))
    return ok({ stopped, running, hasSilentNodes })
  }

  async #publishAll(isDue: SourceFilter, signal: AbortSignal): Promise<Result<void, Refusal>> {
    const { repositories, tree } = this.#parts
    for (const { name } of [...repositories.hosted(), ...repositories.proxies()]) {
      const done = await forEachConcurrently(walkDirectories(tree, name, ''), (directory) =>
        this.#publish(partitionKeyOf(name, directory), isDue, signal),
      )
      if (!done.ok) return done
    }
    return ok(undefined)
  }

  async #publish(
    partitionKey: PartitionKey,
    isDue: SourceFilter,
    signal: AbortSignal,
  ): Promise<Result<void, Refusal>> {
    const { store, audit, outbox } = this.#parts
    for await (const page of streamPages(store.artifacts, partitionKey, OUTBOX_PREFIX)) {
      if (!page.ok) return page
      const entries = page.value.filter(({ sortKey }) => isDue(sourceOfEntry(sortKey)))
      if (entries.length === 0) continue
      for (const { event, stamp } of entries.flatMap(({ value }) => decodeEvents(value))) {
        audit.enqueue(event, stamp)
      }
      const isStored = await outbox.confirm()
      if (!isStored || outbox.needsRecovery) return NOT_STORED
      const keys = entries.map(({ sortKey }) => ({ partitionKey, sortKey }))
      const undeleted = await deleteEntries(store, keys, signal)
      if (undeleted.length > 0) return NOT_STORED
    }
    return signal.aborted ? NOT_STORED : ok(undefined)
  }

  #addToSources(source: string): Promise<Result<unknown, Refusal>> {
    return this.#writeSources({ kind: 'put', sortKey: source, value: new Uint8Array() })
  }

  #removeFromSources(source: string): Promise<Result<unknown, Refusal>> {
    return this.#writeSources({ kind: 'delete', sortKey: source })
  }

  async #writeSources(operation: MapOperation): Promise<Result<unknown, Refusal>> {
    const { store } = this.#parts
    const written = await store.write(store.tree, SOURCES, [operation])
    return written.ok ? written : err(storeRefusal(written.error))
  }
}
