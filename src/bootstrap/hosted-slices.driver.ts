import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { assert } from '../base/assert.ts'
import { closeInOrder } from '../base/closing.ts'
import { AetherError } from '../base/fault.ts'
import { HostedSlice, type SlicePlatform, type SliceSources } from './hosted-slice.driver.ts'

/**
 * The slices that run inside this node, in the order of their start. A failed one is reported and
 * does not affect the others, but the node is not ready without it. If all fail, the node stops.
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

  /** The slice of this name, which must be one of those above. */
  named(name: string): HostedSlice {
    const found = this.#slices.find((slice) => slice.name === name)
    assert(
      found !== undefined,
      `${name} is not one of the slices that run in the node's own process`,
    )
    return found
  }

  /** Why the node is not fully ready; undefined when it is. */
  notReadyReason(): string | undefined {
    const missing = this.#slices.find(({ state }) => state !== 'ACTIVE')
    return missing === undefined ? undefined : `${missing.name} is not active`
  }

  /**
   * Loads each, if nothing else is said from its bundled jar. Rejects with the first failure when
   * none could be loaded.
   */
  load(work = (slice: HostedSlice) => slice.load()): Promise<void> {
    return this.#forEach(work)
  }

  /**
   * Starts each that is loaded, if nothing else is said. Rejects with the first failure when none
   * could be started.
   */
  async start(
    platform: SlicePlatform,
    work = (slice: HostedSlice) => slice.start(platform),
  ): Promise<void> {
    await this.#forEach(work)
    await this.#removeOldModules()
  }

  /** Stops each that runs, in the opposite order. */
  stop(): Promise<void> {
    return closeInOrder(this.#slices.map((slice) => () => slice.stop()).reverse())
  }

  async #forEach(work: (slice: HostedSlice) => Promise<void>): Promise<void> {
    const failures = new Map<HostedSlice, unknown>()
    const able = this.#slices.filter(({ state }) => state !== 'FAILED')
    for (const slice of able) {
      await work(slice).catch((cause: unknown) => failures.set(slice, cause))
    }
    if (failures.size > 0 && failures.size === able.length)
      throw failures.get(able[0] as HostedSlice)
    for (const [{ name }, cause] of failures) {
      const detail =
        cause instanceof AetherError ? { reason: cause.message, next: cause.next } : { err: cause }
      this.#sources.log.error(
        { slice: name, ...detail },
        'a slice has failed; the others keep running',
      )
    }
  }

  /** Removes modules of other versions. */
  async #removeOldModules(): Promise<void> {
    const { modules } = this.#sources
    const digests = new Set(this.#slices.map(({ digest }) => digest))
    for (const name of await readdir(modules)) {
      // What is remembered of a slice has its name, which is no digest.
      if (!digests.has(name) && !name.endsWith('.json'))
        await rm(join(modules, name), { recursive: true, force: true })
    }
  }
}
