import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { assert } from '../base/assert.ts'
import { closeInOrder } from '../base/closing.ts'
import { AetherError } from '../base/fault.ts'
import { HostedSlice, type SlicePlatform, type SliceSources } from './hosted-slice.driver.ts'

/**
 * The slices that run inside this node, in start order. A failed slice is logged and does not
 * affect the other slices, but keeps the node from becoming ready. If all slices fail, the node
 * stops.
 */
export class HostedSlices implements Iterable<HostedSlice> {
  readonly #sources: SliceSources
  readonly #slices: readonly HostedSlice[]

  constructor(sources: SliceSources, names: readonly string[]) {
    this.#sources = sources
    this.#slices = names.map((name) => new HostedSlice(sources, name))
  }

  [Symbol.iterator](): Iterator<HostedSlice> {
    return this.#slices[Symbol.iterator]()
  }

  /** Returns the slice with this name, which must have been passed to the constructor. */
  named(name: string): HostedSlice {
    const found = this.#slices.find((slice) => slice.name === name)
    assert(
      found !== undefined,
      `${name} is not one of the slices that run in the node's own process`,
    )
    return found
  }

  /** Returns the reason why the node is not fully ready, or undefined if it is ready. */
  notReadyReason(): string | undefined {
    const inactive = this.#slices.find(({ state }) => state !== 'ACTIVE')
    return inactive === undefined ? undefined : `${inactive.name} is not active`
  }

  /**
   * Loads every slice, by default from its bundled jar. Rejects with the first error if no slice
   * could be loaded.
   */
  load(work = (slice: HostedSlice) => slice.load()): Promise<void> {
    return this.#forEach(work)
  }

  /**
   * Starts every loaded slice. `work` overrides how a slice is started. Rejects with the first
   * error if no slice could be started.
   */
  async start(
    platform: SlicePlatform,
    work = (slice: HostedSlice) => slice.start(platform),
  ): Promise<void> {
    await this.#forEach(work)
    await this.#removeOldModules()
  }

  /** Stops the running slices in reverse start order. */
  stop(): Promise<void> {
    return closeInOrder(this.#slices.map((slice) => () => slice.stop()).reverse())
  }

  /**
   * Runs `work` for each slice that has not failed. Logs failures, or rejects if all calls fail.
   */
  async #forEach(work: (slice: HostedSlice) => Promise<void>): Promise<void> {
    const failures = new Map<HostedSlice, unknown>()
    const candidates = this.#slices.filter(({ state }) => state !== 'FAILED')
    for (const slice of candidates) {
      await work(slice).catch((cause: unknown) => failures.set(slice, cause))
    }
    if (failures.size > 0 && failures.size === candidates.length) {
      const [firstCause] = failures.values()
      throw firstCause
    }
    for (const [{ name }, cause] of failures) {
      const detail =
        cause instanceof AetherError ? { reason: cause.message, next: cause.next } : { err: cause }
      this.#sources.log.error(
        { slice: name, ...detail },
        'a slice has failed; the others keep running',
      )
    }
  }

  /** Removes the extracted modules of jars that are not loaded. */
  async #removeOldModules(): Promise<void> {
    const { modules } = this.#sources
    const digests = new Set(this.#slices.map(({ digest }) => digest))
    for (const name of await readdir(modules)) {
      // Modules are named by digest. The `<slice>.json` files beside them hold saved state and must
      // stay.
      if (digests.has(name) || name.endsWith('.json')) continue
      await rm(join(modules, name), { recursive: true, force: true })
    }
  }
}
