import { cpSync, readFileSync, statSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Logger } from 'pino'
import { writeDurably } from '../base/durable-file.disk.ts'
import { AetherError } from '../base/fault.ts'
import { isTooOld } from '../base/previous-release.ts'
import type { HostedSlice, SliceSources } from '../bootstrap/hosted-slice.driver.ts'
import { HostedSlices } from '../bootstrap/hosted-slices.driver.ts'
import { REPOSITORY_SERVICE } from '../bootstrap/index.ts'
import type { Bundled } from '../platform/services/catalog.driver.ts'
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
  /**
   * Whether the jars come from a custom directory. Such jars run regardless of the cluster's
   * versions.
   */
  readonly isPinned: boolean
  /** The services bundled with this program, as read at startup. */
  readonly bundled: readonly Bundled[]
  /** Whether the version that ran last rejects the settings, and the bundled one is loaded. */
  needsBundled = false
  readonly #config: Config
  readonly #sources: SliceSources

  /** Loads the slices. Rejects with `settings-refused` if the settings are invalid. */
  static async load(
    config: Config,
    log: Logger,
    directory = BUNDLED_SLICES,
  ): Promise<LoadedSlices> {
    const loaded = new LoadedSlices(config, log, directory, await bundledServices(directory))
    await loaded.slices.load((slice) => loaded.#loadLastGood(slice))
    const configure = () =>
      loaded.configure([...loaded.slices].filter(({ state }) => state === 'LOADED'))
    await configure().catch(async (cause) => {
      if (config.cluster !== undefined) throw cause
      // A standalone node is about to move to the bundled version, which may have new settings.
      await loaded.slices.load()
      await configure()
      loaded.needsBundled = true
    })
    return loaded
  }

  private constructor(
    config: Config,
    log: Logger,
    directory: string,
    services: readonly Bundled[],
  ) {
    this.bundled = services
    this.#config = config
    this.#sources = { bundled: directory, modules: join(config.data, 'slices'), log }
    this.isPinned = directory !== BUNDLED_SLICES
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
    const areAllLoaded = loaded.length === INLINE_SLICES.length
    const { given } = this.#config
    const sections = this.bundled.flatMap(({ descriptor }) => descriptor?.section ?? [])
    const checked = await configureSlices(given, loaded, areAllLoaded, sections)
    if (!checked.ok) throw new AetherError('settings-refused', checked.error.detail, '')
    for (const [name, configuration] of checked.value) this.configurations.set(name, configuration)
  }

  readHistory(name: string): SliceHistory {
    try {
      return JSON.parse(readFileSync(this.#historyPath(name), 'utf8'))
    } catch {
      // The slice has never run on this node, or the file is unreadable or damaged.
      return {}
    }
  }

  writeHistory(name: string, history: SliceHistory): Promise<void> {
    return writeDurably(this.#historyPath(name), JSON.stringify(history))
  }

  #historyPath(name: string): string {
    return join(this.#sources.modules, `${name}.json`)
  }

  /** Loads the jar that last reached ACTIVE, or the bundled jar if that fails or is too old. */
  async #loadLastGood(slice: HostedSlice): Promise<void> {
    const { good } = this.readHistory(slice.name)
    if (good === undefined || this.isPinned) return slice.load()
    await slice.load(join(this.#config.data, 'jars', `${good}.jar`)).catch(() => {})
    if (slice.digest !== good || isTooOld(slice.origin?.version ?? '')) await slice.load()
  }
}

/** Lets a check in the empty directory `scratch` load the versions that ran last in `data`. */
export function linkLastVersions(data: string, scratch: string): void {
  symlinkSync(join(data, 'jars'), join(scratch, 'jars'))
  for (const name of INLINE_SLICES) {
    const history = join('slices', `${name}.json`)
    const file = statSync(join(data, history), { throwIfNoEntry: false })
    // Loading a jar runs its code, which root must not take from another user's files.
    if (file && file.uid === process.getuid?.()) cpSync(join(data, history), join(scratch, history))
  }
}
