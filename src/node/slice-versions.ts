import { createReadStream } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Logger } from 'pino'
import type { Digest, NodeId } from '../base/ids.ts'
import { errorMessage } from '../base/text.ts'
import type { HostedSlice, SlicePlatform } from '../bootstrap/hosted-slice.driver.ts'
import {
  completeUpgrade,
  type ServiceRecord,
  withNodeRolledBack,
  withNodeUpgraded,
} from '../platform/index.ts'
import type { Platform } from '../platform/platform.driver.ts'
import type { LoadedSlices } from './slices.ts'

export type SliceVersionsParts = {
  readonly self: NodeId
  /** Whether this is the only node. */
  readonly isAlone: boolean
  readonly loaded: LoadedSlices
  readonly platform: Pick<Platform, 'jars' | 'services' | 'tooOldServices'>
  /** Reports whether this process was started by an administrator's restart request. */
  readonly isRequested: () => Promise<boolean>
  readonly log: Logger
}

/**
 * Selects the version of each slice inside this node. A slice starts in the version that the
 * cluster runs, regardless of what this node ran before. Only a requested restart moves to the next
 * version, except that a standalone node follows its program at every start. If that version fails
 * to start, the node immediately rolls back.
 */
export class SliceVersions {
  readonly #parts: SliceVersionsParts
  readonly #closing = new AbortController()

  constructor(parts: SliceVersionsParts) {
    this.#parts = parts
  }

  /**
   * Starts the loaded slice, or another version in its place, and resolves when it is ACTIVE. After
   * a startup without a quorum, the slice may already be running.
   */
  async start(slice: HostedSlice, platform: SlicePlatform): Promise<void> {
    const { self, loaded, isAlone, isRequested } = this.#parts
    if (isAlone && !loaded.isPinned) await this.#followProgram()
    const record = loaded.isPinned ? undefined : await this.#readRecord(slice.name)
    if (record === undefined) {
      if (slice.state !== 'ACTIVE') await slice.start(platform)
      await this.#saveAsLastGood(slice)
      return
    }
    const { next, failure, current } = record
    if (next !== undefined) {
      const hasUpgraded = next.nodes.includes(self)
      const canUpgrade = failure === undefined
      const isAutomatic = isAlone && next.isPinned === false
      const shouldRunNext = hasUpgraded || (canUpgrade && (isAutomatic || (await isRequested())))
      if (shouldRunNext) {
        const hasStarted = await this.#tryNextVersion(slice, next.jar.digest, platform)
        if (hasStarted) return
      }
    }
    await this.#runVersion(slice, current.jar.digest, platform)
  }

  /**
   * Records the running version of `slice` unless the cluster has a record, and stores the
   * preinstalled services in the repository. Retries until it succeeds or the node closes.
   */
  async storeBundledServices(slice: HostedSlice): Promise<void> {
    const { platform, log } = this.#parts
    let lastError = ''
    while (!this.#closing.signal.aborted) {
      const { origin } = slice
      if (origin !== undefined) {
        const jar = createReadStream(origin.file)
        const stored = await platform.services.initialize(origin.version, jar)
        if (stored.ok || this.#closing.signal.aborted) return
        if (stored.error !== lastError) log.warn({ reason: stored.error }, NOT_STORED_MESSAGE)
        lastError = stored.error
      }
      await this.#pause(lastError === '' ? POLL_INTERVAL_MS : RETRY_MS)
    }
  }

  /** Replaces the services that are too old, and retries until that succeeds or the node closes. */
  async replaceTooOld(): Promise<void> {
    const { platform, log } = this.#parts
    for (let attempt = 1; !this.#closing.signal.aborted; attempt++) {
      const replaced = await platform.tooOldServices.replace()
      if (replaced.ok) return
      if (attempt === QUIET_ATTEMPTS) log.warn(replaced.error, NOT_REPLACED_MESSAGE)
      await this.#pause(POLL_INTERVAL_MS)
    }
  }

  close(): void {
    this.#closing.abort()
  }

  async #followProgram(): Promise<void> {
    const { platform, log } = this.#parts
    await platform.services.adoptBundledBuilds()
    const refusal = await platform.services.selectBundled()
    if (refusal !== undefined) log.warn(refusal, REFUSED_MESSAGE)
  }

  /**
   * Tries to start the next version, and returns whether it did. A failure is recorded as a
   * rollback, with its reason.
   */
  async #tryNextVersion(
    slice: HostedSlice,
    digest: Digest,
    platform: SlicePlatform,
  ): Promise<boolean> {
    const { self, isAlone, loaded, log } = this.#parts
    const { name } = slice
    const { good, trial } = loaded.readHistory(name)
    const count = trial?.digest === digest ? trial.count : 0
    try {
      if (count >= TRIALS_MAX) {
        throw new Error(`the node exited ${count} times while starting this version`)
      }
      // Count the attempt first, because the version may crash the process or hang until it is
      // killed.
      await loaded.writeHistory(name, { good, trial: { digest, count: count + 1 } })
      await this.#runVersion(slice, digest, platform)
      await this.#updateRecord(name, (record) =>
        isAlone ? completeUpgrade(record) : withNodeUpgraded(record, self),
      )
      return true
    } catch (cause) {
      const reason = errorMessage(cause)
      log.error({ slice: name, reason }, ROLLED_BACK_MESSAGE)
      await this.#updateRecord(name, (record) => withNodeRolledBack(record, self, reason))
      await loaded.writeHistory(name, { good })
      return false
    }
  }

  async #runVersion(slice: HostedSlice, digest: Digest, platform: SlicePlatform): Promise<void> {
    if (slice.digest === digest && slice.state === 'ACTIVE') return this.#saveAsLastGood(slice)
    if (slice.digest !== digest || slice.state !== 'LOADED') {
      const jar = await this.#fetchJar(digest)
      // Replace the old version even if it does not stop in time.
      await slice.stop().catch(() => {})
      await slice.load(jar)
      await this.#parts.loaded.configure([slice])
    }
    await slice.start(platform)
    await this.#saveAsLastGood(slice)
  }

  async #saveAsLastGood({ name, digest }: HostedSlice): Promise<void> {
    const { loaded } = this.#parts
    const { good, trial } = loaded.readHistory(name)
    if (loaded.isPinned || (good === digest && trial === undefined)) return
    await loaded.writeHistory(name, { good: digest })
  }

  /**
   * Fetches a jar and returns its path. Retries, because the nodes that have it may still be
   * starting.
   */
  async #fetchJar(digest: Digest): Promise<string> {
    const { platform, log } = this.#parts
    const deadlineMs = performance.now() + FETCH_TIMEOUT_MS
    for (let attempt = 1; ; attempt++) {
      const path = await platform.jars.path(digest)
      if (path.ok) return path.value
      if (performance.now() > deadlineMs || this.#closing.signal.aborted) {
        throw new Error(path.error.detail)
      }
      if (attempt === 1) log.warn({ digest, reason: path.error.detail }, JAR_MISSING_MESSAGE)
      await this.#pause(POLL_INTERVAL_MS)
    }
  }

  async #readRecord(name: string): Promise<ServiceRecord | undefined> {
    while (!this.#closing.signal.aborted) {
      const record = await this.#parts.platform.services.store.read(name)
      if (record.ok) return record.value
      await this.#pause(POLL_INTERVAL_MS)
    }
    return undefined
  }

  /**
   * Updates the service record, retrying until the write succeeds or the node closes. Startup must
   * not continue earlier, or a crash would make the node repeat the same attempt.
   */
  async #updateRecord(
    name: string,
    change: (record: ServiceRecord) => ServiceRecord,
  ): Promise<void> {
    while (!this.#closing.signal.aborted) {
      const written = await this.#parts.platform.services.store.change(
        name,
        (record) => record && change(record),
      )
      if (written.ok) return
      await this.#pause(POLL_INTERVAL_MS)
    }
  }

  async #pause(ms: number): Promise<void> {
    const { signal } = this.#closing
    await sleep(ms, undefined, { signal, ref: false }).catch(() => {})
  }
}

const ROLLED_BACK_MESSAGE =
  'the new version of a service failed to start on this node; reverting to the previous version'
const REFUSED_MESSAGE = 'the repository keeps its version instead of moving to the bundled one'
const JAR_MISSING_MESSAGE = 'a service jar is not available on this node yet'
const NOT_REPLACED_MESSAGE = 'the start is waiting to move old services to the installed version'
const NOT_STORED_MESSAGE = 'the bundled services could not be stored in the repository'

/**
 * Number of times that the node may exit while starting a new version, before it rolls back. The
 * first exit is tolerated, since the node may have been killed for an unrelated reason.
 */
const TRIALS_MAX = 2

/** Attempts before a warning. The first ones fail while the partitions are catching up. */
const QUIET_ATTEMPTS = 10

/** Timeout for fetching a jar. Nodes that start together find each other within seconds. */
const FETCH_TIMEOUT_MS = 30_000
const POLL_INTERVAL_MS = 200
const RETRY_MS = 5_000
