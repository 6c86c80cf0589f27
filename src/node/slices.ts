import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Logger } from 'pino'
import { writeDurably } from '../base/durable-file.disk.ts'
import { AetherError } from '../base/fault.ts'
import { HostedSlice, type SliceSources } from '../bootstrap/hosted-slice.driver.ts'
import { HostedSlices } from '../bootstrap/hosted-slices.driver.ts'
import { REPOSITORY_SERVICE } from '../bootstrap/index.ts'
import type { Bundled } from '../platform/services/catalog.driver.ts'
import type { Slice } from '../slice/index.ts'
import { type Config, configureSlices } from './config/config.ts'
import { bundledServices } from './services/bundled.ts'

/** Directory of the jars that ship with this distribution. */
export const BUNDLED_SLICES = fileURLToPath(new URL('../../lib/infra', import.meta.url))

/** Slices that run inside every node from startup. */
const INLINE_SLICES = [REPOSITORY_SERVICE]

/**
 * A slice's version history on this node. It is stored locally, for use before the control state is
 * available.
 */
export type SliceHistory = {
  /** Digest of the last jar that reached ACTIVE. */
  readonly good?: string | undefined
  /** A new jar that has not started successfully yet, and the number of attempts. */
  readonly trial?: { readonly digest: string; readonly count: number } | undefined
}

/**
 * The slices inside this node, each loaded in the version that ran last, with validated settings.
 */
export class LoadedSlices {
  readonly slices: HostedSlices
  /** Validated settings, keyed by slice name. */
  readonly configurations = new Map<string, unknown>()
  /** Whether custom jars were given, which run regardless of the cluster's versions. */
  readonly isPinned: boolean
  /** The services bundled with this program, as read at startup. */
  readonly bundled: readonly Bundled[]
  readonly #config: Config
  readonly #sources: SliceSources

  /** Loads the slices. Rejects with `settings-refused` if the settings are invalid. */
  static async load(config: Config, log: Logger, bundled = BUNDLED_SLICES): Promise<LoadedSlices> {
    const loaded = new LoadedSlices(config, log, bundled, await bundledServices(bundled))
    await loaded.slices.load((slice) => loaded.#loadLast(slice))
    await loaded.configure([...loaded.slices].filter(({ state }) => state === 'LOADED'))
    return loaded
  }

  private constructor(config: Config, log: Logger, bundled: string, services: readonly Bundled[]) {
    this.bundled = services
    this.#config = config
    this.#sources = { bundled, modules: join(config.data, 'slices'), log, adapt }
    this.isPinned = bundled !== BUNDLED_SLICES
    this.slices = new HostedSlices(this.#sources, INLINE_SLICES)
  }

  get repository(): HostedSlice {
    return this.slices.named(REPOSITORY_SERVICE)
  }

  /** Directory of the bundled jars. */
  get directory(): string {
    return this.#sources.bundled
  }

  /** Validates the settings of the loaded slices. Rejects with `settings-refused`. */
  async configure(loaded: readonly HostedSlice[]): Promise<void> {
    const configurable = loaded.map(async (slice) => {
      if (slice.settings !== undefined) return slice
      // An old jar that declares no settings uses the settings of the bundled jar.
      const bundledSlice = new HostedSlice(
        { ...this.#sources, bundled: BUNDLED_SLICES },
        slice.name,
      )
      await bundledSlice.load().catch(() => {})
      return bundledSlice
    })
    const areAllLoaded = loaded.length === INLINE_SLICES.length
    const { given } = this.#config
    const sections = this.bundled.flatMap(({ descriptor }) => descriptor?.section ?? [])
    const slices = await Promise.all(configurable)
    const found = await configureSlices(given, slices, areAllLoaded, sections)
    if (!found.ok) throw new AetherError('settings-refused', found.error.detail, '')
    for (const [name, configuration] of found.value) this.configurations.set(name, configuration)
  }

  readHistory(name: string): SliceHistory {
    try {
      return JSON.parse(readFileSync(this.#historyPath(name), 'utf8'))
    } catch {
      // The service has never run on this node, or the file is truncated.
      return {}
    }
  }

  writeHistory(name: string, history: SliceHistory): Promise<void> {
    return writeDurably(this.#historyPath(name), JSON.stringify(history))
  }

  #historyPath(name: string): string {
    return join(this.#sources.modules, `${name}.json`)
  }

  async #loadLast(slice: HostedSlice): Promise<void> {
    const { good } = this.readHistory(slice.name)
    if (good === undefined || this.isPinned) return slice.load()
    await slice.load(join(this.#config.data, 'jars', `${good}.jar`)).catch(() => {})
    if (slice.digest !== good) await slice.load()
  }
}

async function adapt(slice: Slice): Promise<Slice> {
  if (slice.admin !== undefined) return slice
  const { withAdminMethods } = await import('../compat/released-repository.driver.ts')
  return withAdminMethods(slice)
}
