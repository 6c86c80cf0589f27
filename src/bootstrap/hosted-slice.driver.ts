import { basename, join } from 'node:path'
import { assert } from '../base/assert.ts'
import { AetherError } from '../base/fault.ts'
import { err } from '../base/result.ts'
import {
  type AdminMethod,
  type AdminMethodInfo,
  type HttpMounts,
  type InlineContext,
  type LifecycleInput,
  type Log,
  limitMsOf,
  type Slice,
  type SliceSettings,
  type SliceState,
  step,
} from '../slice/index.ts'
import { INSTALL_AGAIN, loadSlice, readSliceJar, type SliceJar } from '../slice/jar.disk.ts'
import { findNewestJar } from './bundled-jars.disk.ts'

export type SliceSources = {
  /** Directory of the jars that ship with this distribution. */
  readonly bundled: string
  /** Directory to which modules are extracted before they are imported. */
  readonly modules: string
  readonly log: Log
}

export type SlicePlatform = {
  /**
   * Opens the HTTP mounts for one start of a slice. `close` removes the mounts and resolves when no
   * request is in flight.
   */
  readonly mountsOf: (name: string) => HttpMounts & { close(): Promise<void> }
  /** Creates the slice's context, given the identity from its jar. */
  readonly contextOf: (identity: InlineContext['identity'], http: HttpMounts) => InlineContext
}

type LoadedSlice = {
  readonly file: string
  /** Jar metadata. The module's bytes are dropped, since they are not needed after the import. */
  readonly jar: Omit<SliceJar, 'module'>
  readonly slice: Slice
}

/** A slice that runs inside the node's process. Manages its lifecycle: load, start and stop. */
export class HostedSlice {
  readonly name: string
  readonly #sources: SliceSources
  #state: SliceState = 'LOAD'
  #loaded: LoadedSlice | undefined
  #adminMethods: readonly AdminMethod[] = []
  #mounts: ReturnType<SlicePlatform['mountsOf']> | undefined

  constructor(sources: SliceSources, name: string) {
    this.#sources = sources
    this.name = name
  }

  get state(): SliceState {
    return this.#state
  }

  /** Digest of the loaded jar. Undefined until the slice is loaded. */
  get digest(): string | undefined {
    return this.#loaded?.jar.digest
  }

  /** Path and manifest version of the loaded jar. */
  get origin(): { readonly file: string; readonly version: string } | undefined {
    return this.#loaded && { file: this.#loaded.file, version: this.#loaded.jar.manifest.version }
  }

  /** The slice's settings. Undefined if it has none or is not loaded yet. */
  get settings(): SliceSettings | undefined {
    return this.#loaded?.slice.settings
  }

  /** Admin methods of the loaded jar. They return `unavailable` unless the slice is ACTIVE. */
  get adminMethods(): readonly AdminMethod[] {
    return this.#adminMethods
  }

  /**
   * Loads `file`, or the newest bundled jar by default. Resolves in state LOADED or rejects in
   * state FAILED, with `slice-refused` if there is no usable jar. A slice that is not running can
   * be loaded again from another jar.
   */
  async load(file?: string): Promise<void> {
    assert(this.#state !== 'ACTIVE', `cannot load ${this.name} while it is running`)
    this.#state = 'LOAD'
    await this.#runStep(async () => {
      const path = file ?? (await this.#findBundledJar())
      const jar = await this.#readJar(path)
      const slice = await loadSlice(jar, this.#sources.modules)
      this.#loaded = { file: path, jar: { manifest: jar.manifest, digest: jar.digest }, slice }
      this.#adminMethods = (slice.admin ?? []).map((method) => this.#whileActive(method))
    })
  }

  /** Starts the loaded slice. Resolves in state ACTIVE or rejects in state FAILED. */
  async start({ mountsOf, contextOf }: SlicePlatform): Promise<void> {
    this.#transition('activate')
    const { jar, slice } = this.#loaded as LoadedSlice
    const { groupId, artifactId, version } = jar.manifest
    const artifact = `${groupId}:${artifactId}:${version}`
    const { name } = this
    const { digest } = jar
    const mounts = mountsOf(name)
    this.#mounts = mounts
    try {
      await this.#runStep(() => slice.start(contextOf({ name, artifact, digest }, mounts)))
    } catch (cause) {
      void mounts.close()
      throw cause
    }
    this.#sources.log.info({ slice: name, artifact, digest }, 'slice active')
  }

  /** Stops the slice if it is active. Resolves when it can be started again. */
  async stop(): Promise<void> {
    if (this.#state !== 'ACTIVE') return
    this.#transition('deactivate')
    await this.#runStep(async () => {
      await this.#mounts?.close()
      await this.#loaded?.slice.stop()
    })
  }

  /**
   * Calls a method of the slice. Rejects if the slice is not ACTIVE, the method does not exist, or
   * the input is invalid.
   */
  async call(method: string, input: unknown): Promise<unknown> {
    const sliceMethod = this.#loaded?.slice.methods[method]
    if (this.#state !== 'ACTIVE') throw new Error(`${this.name} is not active`)
    if (sliceMethod === undefined) throw new Error(`${this.name} has no method ${method}`)
    return sliceMethod.invoke(input)
  }

  /** Reports whether the slice is active in a version that does not have the method. */
  isMissingMethod(method: string): boolean {
    return this.#state === 'ACTIVE' && this.#loaded?.slice.methods[method] === undefined
  }

  /** Wraps an admin method so that it returns `unavailable` unless the slice is ACTIVE. */
  #whileActive(method: AdminMethod): AdminMethod {
    const inactive = err({ kind: 'unavailable', detail: `${this.name} is not active.` })
    let info: AdminMethodInfo | undefined
    return {
      describe() {
        info ??= method.describe()
        return info
      },
      invoke: async (input, call) =>
        this.#state === 'ACTIVE' ? method.invoke(input, call) : inactive,
    }
  }

  async #findBundledJar(): Promise<string> {
    const { bundled } = this.#sources
    return join(bundled, await findNewestJar(bundled, this.name))
  }

  async #readJar(path: string): Promise<SliceJar> {
    const file = basename(path)
    const jar = await readSliceJar(path)
    if (!jar.ok) {
      throw new AetherError('slice-refused', `${file}: ${jar.error.detail}`, INSTALL_AGAIN)
    }
    const { artifactId, isolation } = jar.value.manifest
    if (artifactId !== this.name) {
      throw new AetherError('slice-refused', `${file} contains ${artifactId}`, INSTALL_AGAIN)
    }
    if (isolation !== 'inline') {
      throw new AetherError(
        'slice-refused',
        `${file} requests isolation '${isolation}', but ${this.name} runs in the node's own process and requires isolation 'inline'`,
        'Set Slice-Isolation: inline in the manifest of that jar.',
      )
    }
    return jar.value
  }

  /** Runs a lifecycle step with a timeout, then enters the next state or FAILED. */
  async #runStep(work: () => Promise<void>): Promise<void> {
    this.#transition('begin')
    const limitMs = limitMsOf(this.#state) ?? 0
    try {
      await withTimeout(limitMs, work(), `${this.name} ${this.#state}`)
    } catch (cause) {
      this.#transition('failed')
      throw cause
    }
    this.#transition('done')
  }

  #transition(input: LifecycleInput): void {
    const next = step(this.#state, input)
    if (next === undefined) throw new Error(`${this.name} cannot ${input} in ${this.#state}`)
    this.#state = next
  }
}

function withTimeout<T>(limitMs: number, work: Promise<T>, description: string): Promise<T> {
  let timer: NodeJS.Timeout
  const limit = new Promise<never>((_, reject) => {
    timer = setTimeout(
      () => reject(new Error(`${description} took more than ${limitMs} ms`)),
      limitMs,
    )
  })
  return Promise.race([work, limit]).finally(() => clearTimeout(timer))
}
