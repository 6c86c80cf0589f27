import { concurrently } from '../../base/concurrently.ts'
import { sha256Hex } from '../../base/hash.ts'
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { ResolvedClassPath } from '../../slice/index.ts'
import { type Fault, parseSliceArtifact } from '../blueprint/index.ts'
import type { Artifacts, Opened } from '../services/catalog.driver.ts'
import { encodeClassPathList, readClassPathList } from '../state/class-path-list.ts'
import type { DeployedSlice, Jar, KeptClassPath } from '../state/records.ts'

type JarFault = Omit<Fault, 'path'>

/**
 * Concurrent jar operations: enough to hide upstream and disk latency, but too few to slow down
 * builds.
 */
const CONCURRENT_JARS = 8

/**
 * Maximum errors reported. Without a limit, a class path whose jars are all missing would fill the
 * screen.
 */
const ERRORS_SHOWN_MAX = 5

/** Maximum classifiers that one error message suggests. */
const CLASSIFIERS_SHOWN_MAX = 5

/** Conventional classifiers of jars that cannot be run. */
const NOT_EXECUTABLE = /^(plain|tests|(.+-)?(sources|javadoc))$/

/** The blobs that are retained for a slice. */
type SliceJars = Pick<DeployedSlice, 'jar' | 'dependencies'>

/**
 * Retains the jars of blueprints in the blob store. Each version holds its own blob references, so
 * that later deploys and deletes in the repository cannot remove its jars.
 */
export class KeptJars {
  readonly #blobs: BlobStore
  readonly #artifacts: Artifacts

  constructor(blobs: BlobStore, artifacts: Artifacts) {
    this.#blobs = blobs
    this.#artifacts = artifacts
  }

  /**
   * Retains the repository's current jar for `artifact`, or returns an error. The returned
   * `coordinates` identify the file that was found, in Maven notation.
   */
  async keep(artifact: string): Promise<Result<{ jar: Jar; coordinates: string }, JarFault>> {
    const { coordinates, found } = await this.#open(artifact)
    if (!found.ok) {
      const { kind, detail } = found.error
      if (kind !== 'not-found') return err({ detail })
      const hint = await this.suggestClassifier(artifact)
      if (hint === undefined) return err({ kind: 'not-deployed', detail })
      return err({ detail: `no repository has ${coordinates}. ${hint}` })
    }
    const stored = await this.#blobs.put(found.value.bytes, { digest: found.value.sha256 })
    if (!stored.ok) {
      return err({ detail: `cannot store the jar of ${artifact}: ${stored.error.kind}` })
    }
    const { digest, sizeBytes, reference } = stored.value
    return ok({ jar: { artifact, digest, reference, sizeBytes }, coordinates })
  }

  /**
   * Suggests the other jars of an artifact's version that may be executable, such as Quarkus's
   * `runner`. Returns undefined if there are none.
   */
  async suggestClassifier(artifact: string): Promise<string | undefined> {
    const [coordinates = artifact] = parseSliceArtifact(artifact)?.candidates ?? []
    const parts = coordinates.split(':')
    // Maven notation is `group:artifact[:extension[:classifier]]:version`.
    const [groupId, artifactId, _extension, ownClassifier] = parts.slice(0, -1)
    const classifiers = (await this.#artifacts.classifiers(coordinates))
      .filter((classifier) => classifier !== ownClassifier && !NOT_EXECUTABLE.test(classifier))
      .slice(0, CLASSIFIERS_SHOWN_MAX)
    if (classifiers.length === 0) return undefined
    const prefix = [groupId, artifactId, parts.at(-1)].join(':')
    const choices = classifiers.map((classifier) => `"${prefix}:${classifier}"`).join(' or ')
    return `This version has a jar with the classifier ${classifiers.join(' or ')}. To run it, write ${choices}`
  }

  /**
   * Opens the first candidate file of `artifact` that exists. If none exists, returns the error for
   * the first candidate. Any other error stops the search, since that file may exist.
   */
  async #open(artifact: string) {
    const [first = artifact, ...others] = parseSliceArtifact(artifact)?.candidates ?? []
    const found = await this.#artifacts.open(first)
    if (!isNotFound(found)) return { coordinates: first, found }
    for (const other of others) {
      const opened = await this.#artifacts.open(other)
      if (!isNotFound(opened)) return { coordinates: other, found: opened }
    }
    return { coordinates: first, found }
  }

  /** Returns the reason for each of the slices' jars that the repository currently blocks. */
  async blockReasons(slices: readonly DeployedSlice[]): Promise<readonly string[]> {
    const reasons: string[] = []
    for (const { name, jar, dependencies } of slices) {
      const listed =
        dependencies && (await readClassPathList(this.#blobs, dependencies.list.digest))
      const libraries = listed?.ok ? listed.value.map(({ artifact }) => artifact) : []
      await concurrently([jar.artifact, ...libraries], CONCURRENT_JARS, async (artifact) => {
        const { found } = await this.#open(artifact)
        if (found.ok || found.error.kind !== 'blocked') return
        reasons.push(`${name} has a blocked jar. ${found.error.detail}`)
      })
    }
    return reasons.sort()
  }

  /** Retains all dependencies of a thin jar, or none of them on failure. */
  keepClassPath(jars: ResolvedClassPath['jars']): Promise<Result<KeptClassPath, string>> {
    return this.#keepAll(jars, async ({ artifact, open }) => {
      const opened = await open()
      return opened.ok ? this.#keepDependency(artifact, opened.value) : err(opened.error.detail)
    })
  }

  /**
   * Adds a reference to a dependency's blob. Creates the blob if it is missing, since the
   * repository stores small files as records.
   */
  async #keepDependency(artifact: string, { sha256, bytes }: Opened): Promise<Result<Jar, string>> {
    const retained = await this.#blobs.retain(sha256)
    const isMissing = !retained.ok && retained.error.kind === 'missing'
    const stored = isMissing ? await this.#blobs.put(bytes, { digest: sha256 }) : retained
    if (!stored.ok) return err(`${artifact} cannot be stored: ${stored.error.kind}`)
    const { digest, sizeBytes, reference } = stored.value
    return ok({ artifact, digest, reference, sizeBytes })
  }

  /** Takes new references on a slice's jars. */
  async keepAgain(slice: SliceJars): Promise<Result<SliceJars, string>> {
    const jar = await this.#retain(slice.jar)
    if (!jar.ok) return jar
    if (slice.dependencies === undefined) return ok({ jar: jar.value })
    const listed = await readClassPathList(this.#blobs, slice.dependencies.list.digest)
    const kept = listed.ok ? await this.#keepAll(listed.value, (it) => this.#retain(it)) : listed
    if (kept.ok) return ok({ jar: jar.value, dependencies: kept.value })
    await this.#release([jar.value])
    return kept
  }

  async #retain(jar: Jar): Promise<Result<Jar, string>> {
    const retained = await this.#blobs.retain(jar.digest)
    if (retained.ok) return ok({ ...jar, reference: retained.value.reference })
    return err(`the jar of ${jar.artifact} cannot be stored: ${retained.error.kind}`)
  }

  /**
   * Retains a jar for each item with `keep`, then stores the list of these jars. Releases the jars
   * on an error.
   */
  async #keepAll<Item>(
    items: readonly Item[],
    keep: (item: Item) => Promise<Result<Jar, string>>,
  ): Promise<Result<KeptClassPath, string>> {
    const results: Result<Jar, string>[] = []
    let errorCount = 0
    await concurrently(items.entries(), CONCURRENT_JARS, async ([index, item]) => {
      if (errorCount >= ERRORS_SHOWN_MAX) return
      const result = await keep(item).catch((cause: Error) => err(cause.message))
      if (!result.ok) errorCount++
      results[index] = result
    })
    const jars = results.flatMap((result) => (result.ok ? [result.value] : []))
    const errors = results.flatMap((result) => (result.ok ? [] : [result.error]))
    const kept =
      errorCount > 0
        ? err(errors.slice(0, ERRORS_SHOWN_MAX).join('; '))
        : await this.#keepList(jars)
    if (!kept.ok) await this.#release(jars)
    return kept
  }

  async #keepList(jars: readonly Jar[]): Promise<Result<KeptClassPath, string>> {
    async function* bytes() {
      yield encodeClassPathList(jars)
    }
    const stored = await this.#blobs.put(bytes())
    if (!stored.ok) return err(`its dependency list cannot be stored: ${stored.error.kind}`)
    const { digest, reference } = stored.value
    const fingerprint = sha256Hex(jars.map((jar) => `${jar.artifact} ${jar.digest}`).join('\n'))
    return ok({ list: { digest, reference }, fingerprint: fingerprint.slice(0, 16) })
  }

  /**
   * Releases the jars of slices. If a dependency list cannot be read, the list and its jars stay
   * retained.
   */
  async release(slices: readonly SliceJars[]): Promise<void> {
    for (const { jar, dependencies } of slices) {
      await this.#release([jar])
      if (dependencies === undefined) continue
      const listed = await readClassPathList(this.#blobs, dependencies.list.digest)
      if (listed.ok) await this.#release([...listed.value, dependencies.list])
    }
  }

  #release(blobs: readonly Pick<Jar, 'digest' | 'reference'>[]): Promise<void> {
    return concurrently(blobs, CONCURRENT_JARS, async ({ digest, reference }) => {
      await this.#blobs.release(digest, reference)
    })
  }
}

/** Reports whether a file was not found. An error without a kind counts as not found. */
function isNotFound(opened: Result<Opened, { readonly kind?: string }>): boolean {
  if (opened.ok) return false
  const { kind } = opened.error
  return kind === 'not-found' || kind === undefined
}
