import { createReadStream } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Logger } from 'pino'
import type { Digest, NodeId } from '../base/ids.ts'
import { errorMessage } from '../base/text.ts'
import type { HostedSlice, SlicePlatform } from '../bootstrap/hosted-slice.driver.ts'
import { type ServiceRecord, taken, takenBack } from '../platform/index.ts'
import type { Platform } from '../platform/platform.driver.ts'
import type { LoadedSlices } from './slices.ts'

export type SliceVersionsParts = {
  readonly self: NodeId
  /** There is no other node. */
  readonly isAlone: boolean
  readonly loaded: LoadedSlices
  readonly platform: Pick<Platform, 'jars' | 'services'>
  /** Whether this process was started because an administrator has asked for a restart. */
  readonly isRequested: () => Promise<boolean>
  /** Whether all members know the records of services. */
  readonly isKnownByAll: () => boolean
  readonly log: Logger
}

/**
 * The versions of the slices inside this node. Each starts in the version that the cluster runs,
 * whatever this node ran before. Only a requested restart takes the next version; where that does
 * not start, the node returns to the current one at once.
 */
export class SliceVersions {
  readonly #parts: SliceVersionsParts
  readonly #closing = new AbortController()

  constructor(parts: SliceVersionsParts) {
    this.#parts = parts
  }

  /**
   * Starts the loaded slice, or another version in its place; resolves in ACTIVE. After a start
   * without a quorum the slice runs already.
   */
  async start(slice: HostedSlice, platform: SlicePlatform): Promise<void> {
    const { self, loaded, isAlone, isRequested, platform: own } = this.#parts
    if (isAlone && !loaded.isPinned) await own.services.takeBuilds()
    const record = loaded.isPinned ? undefined : await this.#read(slice.name)
    if (record === undefined) {
      if (slice.state !== 'ACTIVE') await slice.start(platform)
      await this.#keepInMind(slice)
      return
    }
    const { next, failure, current } = record
    const isTaken = next?.nodes.includes(self) === true
    if (next !== undefined && (isTaken || (failure === undefined && (await isRequested())))) {
      if (await this.#try(slice, next.jar.digest, platform)) return
    }
    await this.#run(slice, current.jar.digest, platform)
  }

  /**
   * Stores the services of the cold start in the repository, as soon as all members know of them.
   */
  async settle(slice: HostedSlice): Promise<void> {
    const { platform, isKnownByAll, log } = this.#parts
    let said = ''
    while (!this.#closing.signal.aborted) {
      const { origin } = slice
      if (origin !== undefined && isKnownByAll()) {
        const jar = createReadStream(origin.file)
        const settled = await platform.services.settle(origin.version, jar)
        if (settled.ok || this.#closing.signal.aborted) return
        if (settled.error !== said) log.warn({ reason: settled.error }, NOT_STORED)
        said = settled.error
      }
      await this.#pause(said === '' ? POLL_INTERVAL_MS : RETRY_MS)
    }
  }

  close(): void {
    this.#closing.abort()
  }

  /** Whether the next version has started; otherwise it is taken back here, with the reason. */
  async #try(slice: HostedSlice, digest: Digest, platform: SlicePlatform): Promise<boolean> {
    const { self, loaded, log } = this.#parts
    const { name } = slice
    const { good, trial } = loaded.recall(name)
    const count = trial?.digest === digest ? trial.count : 0
    try {
      if (count >= TRIALS_MAX)
        throw new Error(`the node exited ${count} times while starting this version`)
      // A version may end the whole process, or hang until somebody kills it.
      await loaded.remember(name, { good, trial: { digest, count: count + 1 } })
      await this.#run(slice, digest, platform)
      await this.#note(name, (record) => taken(record, self))
      return true
    } catch (cause) {
      const reason = errorMessage(cause)
      log.error({ slice: name, reason }, TAKEN_BACK)
      await this.#note(name, (record) => takenBack(record, self, reason))
      await loaded.remember(name, { good })
      return false
    }
  }

  async #run(slice: HostedSlice, digest: Digest, platform: SlicePlatform): Promise<void> {
    if (slice.digest === digest && slice.state === 'ACTIVE') return this.#keepInMind(slice)
    if (slice.digest !== digest || slice.state !== 'LOADED') {
      const jar = await this.#fetch(digest)
      // A version that does not stop in time is replaced all the same.
      await slice.stop().catch(() => {})
      await slice.load(jar)
      await this.#parts.loaded.configure([slice])
    }
    await slice.start(platform)
    await this.#keepInMind(slice)
  }

  async #keepInMind({ name, digest }: HostedSlice): Promise<void> {
    const { loaded } = this.#parts
    const { good, trial } = loaded.recall(name)
    if (loaded.isPinned || (good === digest && trial === undefined)) return
    await loaded.remember(name, { good: digest })
  }

  /** The path of the jar. The nodes that have it may still be starting. */
  async #fetch(digest: Digest): Promise<string> {
    const { platform, log } = this.#parts
    const deadlineMs = performance.now() + FETCH_MS
    for (let attempt = 1; ; attempt++) {
      const found = await platform.jars.path(digest)
      if (found.ok) return found.value
      if (performance.now() > deadlineMs || this.#closing.signal.aborted) {
        throw new Error(found.error.detail)
      }
      if (attempt === 1) log.warn({ digest, reason: found.error.detail }, NOT_THERE)
      await this.#pause(POLL_INTERVAL_MS)
    }
  }

  async #read(name: string): Promise<ServiceRecord | undefined> {
    while (!this.#closing.signal.aborted) {
      const found = await this.#parts.platform.services.store.read(name)
      if (found.ok) return found.value
      await this.#pause(POLL_INTERVAL_MS)
    }
    return undefined
  }

  /**
   * Writes it down before anything else happens: otherwise the same would happen again after a
   * crash.
   */
  async #note(name: string, change: (record: ServiceRecord) => ServiceRecord): Promise<void> {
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

const TAKEN_BACK =
  'the new version of a service failed to start on this node; reverting to the previous version'
const NOT_THERE = 'a service jar is not available on this node yet'
const NOT_STORED = 'the bundled services could not be stored in the repository'

/** Somebody may have killed the node in the middle of a start for another reason. */
const TRIALS_MAX = 2

/** Nodes that start together find each other within seconds. */
const FETCH_MS = 30_000
const POLL_INTERVAL_MS = 200
const RETRY_MS = 5_000
