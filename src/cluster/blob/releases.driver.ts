import type { BlobReference, Digest } from '../../base/ids.ts'
import type { Result } from '../../base/result.ts'

/** Releases references to one blob, or returns why that has to wait. May be repeated. */
export type Release<Refusal> = (
  digest: Digest,
  references: readonly BlobReference[],
) => Promise<Result<void, Refusal>>

/**
 * Releases references, and tries again later if the disk was full or there was no answer, since
 * nothing else knows of them. Those that are left when the node stops cost space for good.
 */
export class Releases<Refusal> {
  readonly #release: Release<Refusal>
  readonly #pauseMs: number
  /** One for each deleted file; some hundred bytes each. */
  readonly #left = new Map<BlobReference, Digest>()
  readonly #joining = new Map<Digest, Joining<Refusal>>()
  #timer: NodeJS.Timeout | undefined

  constructor(release: Release<Refusal>, pauseMs = PAUSE_MS) {
    this.#release = release
    this.#pauseMs = pauseMs
  }

  /**
   * Resolves with the outcome of the first attempt. Files that are deleted together may have the
   * same bytes, which takes one write.
   */
  release(digest: Digest, reference: BlobReference): Promise<Result<void, Refusal>> {
    const joining = this.#joining.get(digest)
    if (joining !== undefined) {
      joining.references.push(reference)
      return joining.released
    }
    const references = [reference]
    const released = this.#releaseJoined(digest, references)
    this.#joining.set(digest, { references, released })
    return released
  }

  /** Further references can join until all received input was processed. */
  async #releaseJoined(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<void, Refusal>> {
    await new Promise((done) => setImmediate(done))
    this.#joining.delete(digest)
    const released = await this.#release(digest, references)
    if (!released.ok) {
      for (const reference of references) this.#left.set(reference, digest)
      this.#later()
    }
    return released
  }

  #later(): void {
    this.#timer ??= setTimeout(() => void this.#retry(), this.#pauseMs).unref()
  }

  async #retry(): Promise<void> {
    try {
      for (const [reference, digest] of this.#left) {
        const released = await this.#release(digest, [reference])
        if (released.ok) this.#left.delete(reference)
      }
    } catch {
      // The node was closed, or has failed and is about to stop.
      return
    }
    this.#timer = undefined
    if (this.#left.size > 0) this.#later()
  }
}

type Joining<Refusal> = {
  readonly references: BlobReference[]
  readonly released: Promise<Result<void, Refusal>>
}

const PAUSE_MS = 5_000
