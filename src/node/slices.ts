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

/** The jars that came with this distribution. */
export const BUNDLED_SLICES = fileURLToPath(new URL('../../lib/infra', import.meta.url))

/** The slices that run inside every node from its start. */
const INLINE_SLICES = [REPOSITORY_SERVICE]

/** What this node knows of the versions of a slice before it reaches the control state. */
export type SliceMemory = {
  /** The digest of the jar that was ACTIVE last. */
  readonly good?: string | undefined
  /** A jar that was being started for the first time, and how often. */
  readonly trial?: { readonly digest: string; readonly count: number } | undefined
}

/**
 * The slices inside this node, each loaded in the version that ran last, with its settings checked.
 */
export class LoadedSlices {
  readonly slices: HostedSlices
  /** The checked settings of each slice, by its name. */
  readonly configurations = new Map<string, unknown>()
  /** The given jars run, whatever the cluster runs. */
  readonly isPinned: boolean
  /** The services that came with this program, as they were at its start. */
  readonly bundled: readonly Bundled[]
  readonly #config: Config
  readonly #sources: SliceSources

  /** Rejects with `settings-refused` when the settings are wrong. */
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

  /** Where the bundled jars are. */
  get directory(): string {
    return this.#sources.bundled
  }

  /** Has loaded slices check their settings; rejects with `settings-refused`. */
  async configure(loaded: readonly HostedSlice[]): Promise<void> {
    const configurable = loaded.map(async (slice) => {
      if (slice.settings !== undefined) return slice
      // A jar from before slices had their own settings expects those of the bundled jar.
      const own = new HostedSlice({ ...this.#sources, bundled: BUNDLED_SLICES }, slice.name)
      await own.load().catch(() => {})
      return own
    })
    const areAllKnown = loaded.length === INLINE_SLICES.length
    const { given } = this.#config
    const sections = this.bundled.flatMap(({ descriptor }) => descriptor?.section ?? [])
    const slices = await Promise.all(configurable)
    const found = await configureSlices(given, slices, areAllKnown, sections)
    if (!found.ok) throw new AetherError('settings-refused', found.error.detail, '')
    for (const [name, configuration] of found.value) this.configurations.set(name, configuration)
  }

  recall(name: string): SliceMemory {
    try {
      return JSON.parse(readFileSync(this.#memoryOf(name), 'utf8'))
    } catch {
      // The service has never run here, or the file was cut off.
      return {}
    }
  }

  remember(name: string, memory: SliceMemory): Promise<void> {
    return writeDurably(this.#memoryOf(name), JSON.stringify(memory))
  }

  #memoryOf(name: string): string {
    return join(this.#sources.modules, `${name}.json`)
  }

  async #loadLast(slice: HostedSlice): Promise<void> {
    const { good } = this.recall(slice.name)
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
