import { ok, type Result } from '../../../base/result.ts'
import type { AdminProgress } from '../../../slice/index.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Journal, Publication } from '../../write/journal.ts'

type ProgressParts = { readonly store: ArtifactStore; readonly journal: Journal }

export type OnProgress = (event: AdminProgress) => void

const RENEW_MS = 2_000

/**
 * Other nodes take over a publication that is not renewed for this long. A mistaken takeover costs
 * only time.
 */
export const ABANDONED_AFTER_MS = 5 * RENEW_MS

/**
 * Reports a publication's progress to the client, and renews its journal record so that other nodes
 * do not take over.
 */
export class Progress {
  readonly #parts: ProgressParts
  readonly #publication: Publication
  readonly #onProgress: OnProgress | undefined
  #renewedMs: number
  #step = { message: '', done: 0, total: 0 }

  constructor(parts: ProgressParts, publication: Publication, onProgress?: OnProgress) {
    this.#parts = parts
    this.#publication = publication
    this.#onProgress = onProgress
    this.#renewedMs = publication.renewedMs
  }

  begin(message: string, total: number): void {
    this.#step = { message, done: 0, total }
    this.#onProgress?.(this.#step)
  }

  advance(): void {
    this.#step = { ...this.#step, done: this.#step.done + 1 }
    this.#onProgress?.(this.#step)
  }

  /**
   * Renews the journal record, at most once per `RENEW_MS`. Resolves with false if the renewal
   * finds that the publication's state has changed.
   */
  async renew(): Promise<Result<boolean, Refusal>> {
    const { store, journal } = this.#parts
    const { id, state } = this.#publication
    const renewedMs = store.nowMs()
    if (Math.abs(renewedMs - this.#renewedMs) < RENEW_MS) return ok(true)
    this.#renewedMs = renewedMs
    const renewed = await journal.update(id, (latest) =>
      latest.state === state ? { renewedMs } : undefined,
    )
    return renewed.ok ? ok(renewed.value?.state === state) : renewed
  }
}
