import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { parseSliceArtifact } from '../../blueprint/index.ts'
import type { Artifacts } from '../services/catalog.driver.ts'
import type { Jar } from '../state/records.ts'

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
   */
  async keep(artifact: string): Promise<Result<Jar, string>> {
    const found = await this.#open(artifact)
    if (!found.ok) return err(found.error.detail)
    const stored = await this.#blobs.put(found.value.bytes, { digest: found.value.sha256 })
    if (!stored.ok) return err(`its jar cannot be kept: ${stored.error.kind}`)
    const { digest, sizeBytes, reference } = stored.value
    return ok({ artifact, digest, reference, sizeBytes })
  }

  /** The first file that exists of those that `artifact` may mean, or why the first does not. */
  async #open(artifact: string): ReturnType<Artifacts['open']> {
    const [first = artifact, ...others] = parseSliceArtifact(artifact)?.candidates ?? []
    const found = await this.#artifacts.open(first)
    for (const other of found.ok ? [] : others) {
      const opened = await this.#artifacts.open(other)
      if (opened.ok) return opened
    }
    return found
  }

  /** The same jar under a further reference. */
  async keepAgain(jar: Jar): Promise<Result<Jar, string>> {
    const opened = await this.#blobs.get(jar.digest)
    if (!opened.ok) return err(`the jar of ${jar.artifact} is ${opened.error.kind}`)
    const reader = opened.value
    async function* bytes() {
      for (;;) {
        const piece = await reader.next()
        if (!piece.ok) throw new Error(piece.error.kind)
        if (piece.value === undefined) return
        yield piece.value
      }
    }
    try {
      const stored = await this.#blobs.put(bytes(), { digest: jar.digest })
      if (stored.ok) return ok({ ...jar, reference: stored.value.reference })
      return err(`the jar of ${jar.artifact} cannot be kept: ${stored.error.kind}`)
    } finally {
      reader.close()
    }
  }

  async release(jars: readonly Jar[]): Promise<void> {
    for (const { digest, reference } of jars) await this.#blobs.release(digest, reference)
  }
}
