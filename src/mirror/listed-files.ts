import { concurrently } from '../base/concurrently.ts'
import { err, ok, type Result } from '../base/result.ts'
import { Semaphore } from '../base/semaphore.ts'
import type { Failure } from '../client/failure.ts'
import type { Server } from '../client/server.ts'
import {
  artifactPath,
  EffectivePoms,
  extensionsOf,
  formatCoordinates,
  formatGav,
  type Gav,
  isValidGav,
  type Wanted,
} from '../maven/index.ts'
import { FETCHES_MAX } from './recorded-files.ts'

type FetchSummary = {
  /** The sizes of the fetched files, by their paths. */
  readonly sizes: ReadonlyMap<string, number>
  readonly missing: readonly string[]
  /** Optional artifacts that no repository has. */
  readonly leftOut: readonly string[]
}

/** Maximum relocations to follow, which stops cycles. Real artifacts move once or twice. */
const RELOCATIONS_MAX = 10

const MODULE_MARKER = 'do_not_remove: published-with-gradle-metadata'

/** Fetches artifacts, and transitively the parent and imported POMs that they need. */
export class ListedFiles {
  readonly #server: Server
  readonly #repository: string
  readonly #onFile: (files: number) => void
  readonly #poms: EffectivePoms
  /** Versions whose POM says that they also have Gradle metadata in a `.module` file. */
  readonly #versionsWithModuleFile = new Set<string>()
  readonly #semaphore = new Semaphore(FETCHES_MAX, Number.POSITIVE_INFINITY)
  readonly #missing: string[] = []
  readonly #leftOut: string[] = []
  readonly #sizes = new Map<string, number>()
  #failure: Failure | undefined

  constructor(server: Server, repository: string, onFile: (files: number) => void) {
    this.#server = server
    this.#repository = repository
    this.#onFile = onFile
    this.#poms = new EffectivePoms({ pom: (gav) => this.#semaphore.run(() => this.#readPom(gav)) })
  }

  async fetch(wanted: readonly Wanted[]): Promise<Result<FetchSummary, Failure>> {
    const seen = new Set<string>()
    const takeUnseen = (gavs: readonly Gav[]) =>
      gavs.filter((gav) => {
        const key = formatGav(gav)
        if (seen.has(key)) return false
        seen.add(key)
        return true
      })
    let poms = takeUnseen(
      await this.#flatMapConcurrently(wanted, (each) => this.#fetchArtifact(each)),
    )
    while (poms.length > 0) {
      poms = takeUnseen(await this.#flatMapConcurrently(poms, (gav) => this.#fetchPomExtras(gav)))
    }
    if (this.#failure !== undefined) return err(this.#failure)
    return ok({ sizes: this.#sizes, missing: this.#missing.sort(), leftOut: this.#leftOut.sort() })
  }

  /** Runs `work` on the items until a request fails, and concatenates the results. */
  async #flatMapConcurrently<T>(
    items: readonly T[],
    work: (item: T) => Promise<readonly Gav[]>,
  ): Promise<Gav[]> {
    const found: Gav[] = []
    await concurrently(items, FETCHES_MAX, async (item) => {
      if (this.#failure === undefined) found.push(...(await work(item)))
    })
    return found
  }

  /** Fetches an artifact's file, following relocations. Returns the POMs to examine next. */
  async #fetchArtifact(wanted: Wanted, relocations = 0): Promise<readonly Gav[]> {
    const pom = await this.#poms.of(wanted)
    const ownPoms = pom === undefined ? [] : [wanted]
    if (pom?.relocation && isValidGav(pom.relocation)) {
      const relocated = { ...wanted, ...pom.relocation }
      if (formatGav(relocated) !== formatGav(wanted) && relocations < RELOCATIONS_MAX) {
        return [...ownPoms, ...(await this.#fetchArtifact(relocated, relocations + 1))]
      }
    }
    const extensions = extensionsOf(wanted, pom?.packaging ?? 'jar')
    for (const extension of extensions) {
      if (extension === 'pom' && wanted.classifier === undefined) {
        if (pom !== undefined) return ownPoms
        continue
      }
      const path = artifactPath({ ...wanted, extension })
      if (!(await this.#prefetch(path))) continue
      await this.#prefetch(`${path}.asc`)
      return ownPoms
    }
    const name = formatCoordinates({ ...wanted, extension: extensions[0] ?? 'jar' })
    const list = wanted.isOptional ? this.#leftOut : this.#missing
    list.push(name)
    return ownPoms
  }

  /** Fetches the files that accompany a POM. Returns its parent and the POMs that it imports. */
  async #fetchPomExtras(gav: Gav): Promise<readonly Gav[]> {
    const pom = await this.#poms.of(gav)
    if (pom === undefined) return []
    const path = artifactPath({ ...gav, extension: 'pom' })
    await this.#prefetch(`${path}.asc`)
    if (this.#versionsWithModuleFile.has(formatGav(gav))) {
      await this.#prefetch(path.replace(/\.pom$/, '.module'))
    }
    const parents = pom.parent === undefined ? [] : [pom.parent]
    return [...parents, ...pom.imports].filter(isValidGav)
  }

  async #readPom(gav: Gav): Promise<Uint8Array | undefined> {
    const path = artifactPath({ ...gav, extension: 'pom' })
    const read = await this.#server.read(this.#server.urlOf(this.#repository, path))
    if (!read.ok) {
      this.#failure ??= read.error
      return undefined
    }
    if (read.value === undefined) return undefined
    this.#countFile(path, read.value.length)
    if (Buffer.from(read.value).includes(MODULE_MARKER)) {
      this.#versionsWithModuleFile.add(formatGav(gav))
    }
    return read.value
  }

  /**
   * Makes the server fetch a file, without downloading it here. Reports whether the file exists.
   */
  async #prefetch(path: string): Promise<boolean> {
    const stat = await this.#server.stat(this.#server.urlOf(this.#repository, path))
    if (!stat.ok) {
      this.#failure ??= stat.error
      return false
    }
    if (stat.value === undefined) return false
    this.#countFile(path, stat.value.sizeBytes)
    return true
  }

  #countFile(path: string, sizeBytes: number): void {
    this.#sizes.set(path, sizeBytes)
    this.#onFile(this.#sizes.size)
  }
}
