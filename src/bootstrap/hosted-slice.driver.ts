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
import { newestJar } from './bundled-jars.disk.ts'

export type SliceSources = {
  /** Where the jars that came with this distribution are. */
  readonly bundled: string
  /** Where modules are written before they are imported. */
  readonly modules: string
  readonly log: Log
  /** Adds to a loaded slice what its release did not have yet. */
  readonly adapt?: (slice: Slice) => Promise<Slice>
}

export type SlicePlatform = {
  /**
   * Opened for each start of a slice. `close` removes the mounts and resolves when no request is
   * being handled.
   */
  readonly mountsOf: (name: string) => HttpMounts & { close(): Promise<void> }
  /** The slice's context, apart from the identity in the jar. */
  readonly contextOf: (identity: InlineContext['identity'], http: HttpMounts) => InlineContext
}

type Loaded = {
  readonly file: string
  /** Without the bytes of its module, which are not needed once it is imported. */
  readonly jar: Omit<SliceJar, 'module'>
  readonly slice: Slice
}

/** One slice on this node, from its jar to its end. */
export class HostedSlice {
  readonly name: string
  readonly #sources: SliceSources
  #state: SliceState = 'LOAD'
  #loaded: Loaded | undefined
  #adminMethods: readonly AdminMethod[] = []
  #mounts: ReturnType<SlicePlatform['mountsOf']> | undefined

  constructor(sources: SliceSources, name: string) {
    this.#sources = sources
    this.name = name
  }

  get state(): SliceState {
    return this.#state
  }

  /** The digest of its jar, once that is loaded. */
  get digest(): string | undefined {
    return this.#loaded?.jar.digest
  }

  /** The path of the loaded jar, and the version that its manifest names. */
  get origin(): { readonly file: string; readonly version: string } | undefined {
    return this.#loaded && { file: this.#loaded.file, version: this.#loaded.jar.manifest.version }
  }

  /** The slice's settings, if it has any; known once it is loaded. */
  get settings(): SliceSettings | undefined {
    return this.#loaded?.slice.settings
  }

  /** The admin methods of the loaded jar. They refuse calls while the slice is not ACTIVE. */
  get adminMethods(): readonly AdminMethod[] {
    return this.#adminMethods
  }

  /**
   * Loads the jar, or the newest bundled one; resolves in LOADED, or rejects in FAILED: with
   * `slice-refused` when there is none to run. A slice that does not run begins its life anew with
   * another jar.
   */
  async load(file?: string): Promise<void> {
    assert(this.#state !== 'ACTIVE', `cannot load ${this.name} while it is running`)
    this.#state = 'LOAD'
    await this.#perform(async () => {
      const path = file ?? (await this.#newestBundled())
      const jar = await this.#readJar(path)
      const found = await loadSlice(jar, this.#sources.modules)
      const slice = (await this.#sources.adapt?.(found)) ?? found
      this.#loaded = { file: path, jar: { manifest: jar.manifest, digest: jar.digest }, slice }
      this.#adminMethods = (slice.admin ?? []).map((method) => this.#whileActive(method))
    })
  }

  /** Activates the loaded slice; resolves in ACTIVE, or rejects in FAILED. */
  async start({ mountsOf, contextOf }: SlicePlatform): Promise<void> {
    this.#enter('activate')
    const { jar, slice } = this.#loaded as Loaded
    const { groupId, artifactId, version } = jar.manifest
    const artifact = `${groupId}:${artifactId}:${version}`
    const { name } = this
    const { digest } = jar
    const mounts = mountsOf(name)
    this.#mounts = mounts
    try {
      await this.#perform(() => slice.start(contextOf({ name, artifact, digest }, mounts)))
    } catch (cause) {
      void mounts.close()
      throw cause
    }
    this.#sources.log.info({ slice: name, artifact, digest }, 'slice active')
  }

  /** Deactivates the slice; resolves when it has stopped and can be started again. */
  async stop(): Promise<void> {
    if (this.#state !== 'ACTIVE') return
    this.#enter('deactivate')
    await this.#perform(async () => {
      await this.#mounts?.close()
      await this.#loaded?.slice.stop()
    })
  }

  /**
   * Calls one of its methods; rejects when it is not ACTIVE, has none of that name, or refuses the
   * input.
   */
  async call(method: string, input: unknown): Promise<unknown> {
    const found = this.#loaded?.slice.methods[method]
    if (this.#state !== 'ACTIVE') throw new Error(`${this.name} is not active`)
    if (found === undefined) throw new Error(`${this.name} has no method ${method}`)
    return found.invoke(input)
  }

  #whileActive(method: AdminMethod): AdminMethod {
    const inactive = err({ kind: 'unavailable', detail: `${this.name} is not active.` })
    let info: AdminMethodInfo | undefined
    return {
      describe: () => (info ??= method.describe()),
      invoke: async (input, call) =>
        this.#state === 'ACTIVE' ? method.invoke(input, call) : inactive,
    }
  }

  async #newestBundled(): Promise<string> {
    const { bundled } = this.#sources
    return join(bundled, await newestJar(bundled, this.name))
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

  /** Runs the work with a time limit, and enters the state that follows from its outcome. */
  async #perform(work: () => Promise<void>): Promise<void> {
    this.#enter('begin')
    const limitMs = limitMsOf(this.#state) ?? 0
    try {
      await within(limitMs, work(), `${this.name} ${this.#state}`)
    } catch (cause) {
      this.#enter('failed')
      throw cause
    }
    this.#enter('done')
  }

  #enter(input: LifecycleInput): void {
    const next = step(this.#state, input)
    if (next === undefined) throw new Error(`${this.name} cannot ${input} in ${this.#state}`)
    this.#state = next
  }
}

function within<T>(limitMs: number, work: Promise<T>, what: string): Promise<T> {
  let timer: NodeJS.Timeout
  const limit = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what} took more than ${limitMs} ms`)), limitMs)
  })
  return Promise.race([work, limit]).finally(() => clearTimeout(timer))
}
