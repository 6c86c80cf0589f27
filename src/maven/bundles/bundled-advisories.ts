/** The advisories in a bundle: the export as it came, with the attribution that it asks for. */
import { err, ok, type Result } from '../../base/result.ts'
import {
  ADVISORIES,
  type Frame,
  type Manifest,
  type PartAdvisories,
} from '../../bundle-format/index.ts'
import type { AdvisoryStore } from '../advisories/osv/advisory-store.ts'
import type { SetUpdate } from '../advisories/osv/set-update.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { pieces } from '../store/content.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { SiteAnswers } from './site-answers.ts'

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

  /** The current set, unless there is none or the site was sent it in this round. */
  async unsent(site: string, round: number): Promise<Result<PartAdvisories | undefined, Refusal>> {
    const { advisories, answers } = this.#options
    const read = await advisories.read()
    if (!read.ok) return read
    if (read.value.set === undefined) return ok(undefined)
    const { archive, records, checkedMs, newestMs, attribution, source } = read.value.set.value
    const isSent = await answers.hasAdvisories(site, round, archive.digest)
    if (!isSent.ok) return isSent
    if (isSent.value) return ok(undefined)
    const origin = `${ADVISORIES} contains records in OSV format, unchanged from ${source}.`
    const notice = `${[origin, ...attribution].join('\n\n')}\n`
    const { digest: sha256, sizeBytes } = archive
    return ok({ sha256, sizeBytes, records, checkedMs, newestMs, notice })
  }

  bytesOf({ sha256 }: PartAdvisories): AsyncIterable<Uint8Array> {
    return pieces(this.#options.store.blobs, { kind: 'blob', digest: sha256 })
  }

  /** Parts arrive in any order, and an old one must not bring back old advisories. */
  async examine({ advisories }: Manifest): Promise<Result<AdvisoriesState | undefined, Refusal>> {
    if (advisories === undefined) return ok(undefined)
    const read = await this.#options.advisories.read()
    if (!read.ok) return read
    const own = read.value.set?.value
    if (own === undefined) return ok('lacking')
    if (own.archive.digest === advisories.sha256) {
      const isIntact = (await this.#options.advisories.current()).ok
      return ok(isIntact ? 'present' : 'lacking')
    }
    const order = advisories.newestMs - own.newestMs || advisories.checkedMs - own.checkedMs
    return ok(order < 0 ? 'outdated' : 'lacking')
  }

  /** Takes the next file of the frame. Its size was judged where the bundle comes from. */
  async take(manifest: Manifest, frame: Frame): Promise<Result<unknown, Refusal>> {
    const state = await this.examine(manifest)
    if (!state.ok || manifest.advisories === undefined) return state
    const { sha256, sizeBytes, checkedMs } = manifest.advisories
    const bytes = frame.file(sizeBytes)
    if (state.value !== 'lacking') return state
    const source = `a bundle for ${manifest.site}`
    const given = { bytes, digest: sha256, checkedMs, source, force: true }
    const updated = await this.#options.update.replace(given, {})
    if (updated.ok) return updated
    return err(refusal(updated.error.kind, `${ADVISORIES} was not loaded. ${updated.error.detail}`))
  }
}
