/**
 * Exports and imports the advisories in a bundle: the unmodified OSV export, with its required
 * attribution.
 */
import { err, ok, type Result } from '../../base/result.ts'
import {
  ADVISORIES,
  type Frame,
  type Manifest,
  type PartAdvisories,
} from '../../bundle-format/index.ts'
import type { AdvisoryStore } from '../advisories/osv/advisory-store.ts'
import { showSource } from '../advisories/osv/records.ts'
import type { SetUpdate } from '../advisories/osv/set-update.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { readPieces } from '../store/content.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { SiteAnswers } from './site-answers.ts'

/** Whether this server needs a part's advisories, already has them, or has newer advisories. */
export type AdvisoriesState = 'lacking' | 'present' | 'outdated'

type Options = {
  readonly advisories: AdvisoryStore
  readonly update: SetUpdate
  readonly answers: SiteAnswers
  readonly store: ArtifactStore
}

export class BundledAdvisories {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  /**
   * Returns the current advisory set, or undefined if there is none or the site has been sent it in
   * this export round.
   */
  async unsent(site: string, round: number): Promise<Result<PartAdvisories | undefined, Refusal>> {
    const { advisories, answers } = this.#options
    const read = await advisories.read()
    if (!read.ok) return read
    if (read.value.set === undefined) return ok(undefined)
    const { archive, records, checkedMs, newestMs, attribution } = read.value.set.value
    const isSent = await answers.hasAdvisories(site, round, archive.digest)
    if (!isSent.ok) return isSent
    if (isSent.value) return ok(undefined)
    const source = showSource(read.value.set.value)
    const origin = `${ADVISORIES} contains records in OSV format, unchanged from ${source}.`
    const notice = `${[origin, ...attribution].join('\n\n')}\n`
    const { digest: sha256, sizeBytes } = archive
    return ok({ sha256, sizeBytes, records, checkedMs, newestMs, notice })
  }

  bytesOf({ sha256 }: PartAdvisories): AsyncIterable<Uint8Array> {
    return readPieces(this.#options.store.blobs, { kind: 'blob', digest: sha256 })
  }

  /**
   * Compares a part's advisories with the local set. Parts arrive in any order, and an old part
   * must not restore outdated advisories.
   */
  async examine({ advisories }: Manifest): Promise<Result<AdvisoriesState | undefined, Refusal>> {
    if (advisories === undefined) return ok(undefined)
    const read = await this.#options.advisories.read()
    if (!read.ok) return read
    const local = read.value.set?.value
    if (local === undefined) return ok('lacking')
    if (local.archive.digest === advisories.sha256) {
      const isIntact = (await this.#options.advisories.current()).ok
      return ok(isIntact ? 'present' : 'lacking')
    }
    const isOlder =
      advisories.newestMs === local.newestMs
        ? advisories.checkedMs < local.checkedMs
        : advisories.newestMs < local.newestMs
    return ok(isOlder ? 'outdated' : 'lacking')
  }

  /**
   * Imports the advisories, which are the frame's next file, if this server needs them. `force`
   * skips the check for a suspiciously small set, which the exporting server has already made.
   */
  async importFrom(manifest: Manifest, frame: Frame): Promise<Result<unknown, Refusal>> {
    const state = await this.examine(manifest)
    if (!state.ok || manifest.advisories === undefined) return state
    const { sha256, sizeBytes, checkedMs } = manifest.advisories
    // Take the file even if it is not needed, so that the frame skips its bytes.
    const bytes = frame.file(sizeBytes)
    if (state.value !== 'lacking') return state
    const source = `a bundle for ${manifest.site}`
    const replacement = { bytes, digest: sha256, checkedMs, source, force: true }
    const updated = await this.#options.update.replace(replacement, {})
    if (updated.ok) return updated
    return err(refusal(updated.error.kind, `${ADVISORIES} was not loaded. ${updated.error.detail}`))
  }
}
