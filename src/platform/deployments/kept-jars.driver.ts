import { concurrently } from '../../base/concurrently.ts'
import { sha256Hex } from '../../base/hash.ts'
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { ResolvedClassPath } from '../../slice/index.ts'
import { parseSliceArtifact } from '../blueprint/index.ts'
import type { Artifacts, Opened } from '../services/catalog.driver.ts'
import { encodeClassPathList, readClassPathList } from '../state/class-path-list.ts'
import type { DeployedSlice, Jar, KeptClassPath } from '../state/records.ts'

/** Enough to hide the delay of an upstream and of the disks, and few enough not to slow builds. */
const JARS_AT_ONCE = 8

/** A class path of which nothing is here would otherwise fill the screen. */
const FAULTS_SHOWN = 5

/** What is kept for a slice. */
type Kept = Pick<DeployedSlice, 'jar' | 'dependencies'>

/**
 * The jars of blueprints in the blob store. Each kept version has references of its own, so that
 * later deploys and deletes in the repository cannot remove its jars.
 */
export class KeptJars {
  readonly #blobs: BlobStore
  readonly #artifacts: Artifacts

  constructor(blobs: BlobStore, artifacts: Artifacts) {
    this.#blobs = blobs
    this.#artifacts = artifacts
  }

  /**
   * Keeps the jar that the repository has for `artifact` now; refused with what speaks against it.
   * `coordinates` are those of its file, in Maven's notation.
   */
  async keep(artifact: string): Promise<Result<{ jar: Jar; coordinates: string }, string>> {
    const { coordinates, found } = await this.#open(artifact)
    if (!found.ok) return err(found.error.detail)
    const stored = await this.#blobs.put(found.value.bytes, { digest: found.value.sha256 })
    if (!stored.ok) return err(`cannot store the jar of ${artifact}: ${stored.error.kind}`)
    const { digest, sizeBytes, reference } = stored.value
    return ok({ jar: { artifact, digest, reference, sizeBytes }, coordinates })
  }

  /** The first file that exists of those that `artifact` may mean, or why the first does not. */
  async #open(artifact: string) {
    const [first = artifact, ...others] = parseSliceArtifact(artifact)?.candidates ?? []
    const found = await this.#artifacts.open(first)
    for (const other of found.ok ? [] : others) {
      const opened = await this.#artifacts.open(other)
      if (opened.ok) return { coordinates: other, found: opened }
    }
    return { coordinates: first, found }
  }

  /** Returns the repository's reason for each kept jar of a slice that it now blocks. */
  async blocksOn({ jar, dependencies }: Kept): Promise<readonly string[]> {
    const listed = dependencies && (await readClassPathList(this.#blobs, dependencies.list.digest))
    const libraries = listed?.ok ? listed.value.map(({ artifact }) => artifact) : []
    const reasons: string[] = []
    await concurrently([jar.artifact, ...libraries], JARS_AT_ONCE, async (artifact) => {
      const { found } = await this.#open(artifact)
      if (!found.ok && found.error.kind === 'blocked') reasons.push(found.error.detail)
    })
    return reasons.sort()
  }

  /** Keeps all dependencies of a thin jar, or none. */
  keepClassPath(jars: ResolvedClassPath['jars']): Promise<Result<KeptClassPath, string>> {
    return this.#keepAll(jars, async ({ artifact, open }) => {
      const opened = await open()
      return opened.ok ? this.#keepDependency(artifact, opened.value) : err(opened.error.detail)
    })
  }

  /** A blob only gets a further reference. The repository has small files in its records. */
  async #keepDependency(artifact: string, { sha256, bytes }: Opened): Promise<Result<Jar, string>> {
    const retained = await this.#blobs.retain(sha256)
    const isMissing = !retained.ok && retained.error.kind === 'missing'
    const stored = isMissing ? await this.#blobs.put(bytes, { digest: sha256 }) : retained
    if (!stored.ok) return err(`${artifact} cannot be stored: ${stored.error.kind}`)
    const { digest, sizeBytes, reference } = stored.value
    return ok({ artifact, digest, reference, sizeBytes })
  }

  /** The same jars under further references. */
  async keepAgain(slice: Kept): Promise<Result<Kept, string>> {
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

  /** Keeps each item with `keep`, and then their list. After a fault nothing stays. */
  async #keepAll<Item>(
    items: readonly Item[],
    keep: (item: Item) => Promise<Result<Jar, string>>,
  ): Promise<Result<KeptClassPath, string>> {
    const results: Result<Jar, string>[] = []
    let faultCount = 0
    await concurrently(items.entries(), JARS_AT_ONCE, async ([at, item]) => {
      if (faultCount >= FAULTS_SHOWN) return
      const result = await keep(item).catch((cause: Error) => err(cause.message))
      if (!result.ok) faultCount++
      results[at] = result
    })
    const jars = results.flatMap((result) => (result.ok ? [result.value] : []))
    const faults = results.flatMap((result) => (result.ok ? [] : [result.error]))
    const kept =
      faultCount > 0 ? err(faults.slice(0, FAULTS_SHOWN).join('; ')) : await this.#keepList(jars)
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

  /** Releases the jars of slices. A list that cannot be read stays, with all that it names. */
  async release(slices: readonly Kept[]): Promise<void> {
    for (const { jar, dependencies } of slices) {
      await this.#release([jar])
      if (dependencies === undefined) continue
      const listed = await readClassPathList(this.#blobs, dependencies.list.digest)
      if (listed.ok) await this.#release([...listed.value, dependencies.list])
    }
  }

  #release(blobs: readonly Pick<Jar, 'digest' | 'reference'>[]): Promise<void> {
    return concurrently(blobs, JARS_AT_ONCE, async ({ digest, reference }) => {
      await this.#blobs.release(digest, reference)
    })
  }
}
