/**
 * Keeps two overlapping deploys from mixing one release. Maven's protocol has no id for a run, so
 * only time distinguishes the repetition of a dead deploy from a second live job. A release file is
 * therefore replaced only once its version has been quiet for a while: without a new file, and
 * without arriving bytes (`upload-activity.ts`).
 *
 * The files of the quiet version are *leftovers* of a dead deploy. The replacement records their
 * latest time, so that the repeated deploy waits only once. Its own files are newer, and are
 * protected like those of any live deploy.
 */
import { CLOCK_TOLERANCE_MS } from '../../../base/deletion-clock.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { ArtifactPath, OtherPath } from '../../model/layout.ts'
import { newestTimeMs } from '../../model/metadata/metadata.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import type { FileRecord } from '../../store/record.ts'
import type { ReleaseFile } from '../../store/stored-release.ts'
import { existsRefusal } from './replacement.ts'
import type { DeployerParts, UploadOf } from './upload.ts'

/** Time without activity after which a deploy counts as dead. It outlasts a usual failover. */
export const QUIET_MS = 10_000

/** Longest wait. Gradle and the manual's HAProxy give up on a response after 30 seconds. */
export const WAIT_MS_MAX = 20_000

/** Interval between decisions, each of which costs a few reads. */
export const POLL_MS = QUIET_MS / 16

/** Largest difference between the corrected clocks of two nodes. */
const SKEW_MS_MAX = 2 * CLOCK_TOLERANCE_MS

type Request = UploadOf<ArtifactPath | OtherPath>

/** The wait of one request, whose files belong to one version. It holds no lock. */
export class ReplacementWait {
  readonly #parts: Pick<DeployerParts, 'store' | 'sleep'>
  readonly #request: Request
  #startMs: number | undefined
  #sleptMs = 0
  /** The version's files as last read, and the value of `#sleptMs` when they were first seen. */
  #seen: { readonly fingerprint: string; readonly atMs: number } | undefined

  constructor(parts: Pick<DeployerParts, 'store' | 'sleep'>, request: Request) {
    this.#parts = parts
    this.#request = request
  }

  /** Returns the time of the version's newest leftover, or `busy` if `existing` may not be one. */
  findLeftovers(existing: FileRecord, files: readonly ReleaseFile[]): number | 'busy' {
    const untilMs = leftoversUntilMsOf(files)
    if (existing.timeMs <= untilMs) return untilMs
    const activeMs = lastActivityMs(existing, files)
    const fingerprint = [activeMs, ...files.map(({ timeMs }) => timeMs)].join()
    if (this.#seen?.fingerprint !== fingerprint) this.#seen = { fingerprint, atMs: this.#sleptMs }
    const newestMs = newestTimeMs([existing, ...files])
    // Other nodes may have dated the files, while the observed time depends on no clock.
    const ageMs = this.#parts.store.nowMs() - Math.max(newestMs, activeMs) - SKEW_MS_MAX
    const observedMs = this.#sleptMs - this.#seen.atMs
    return Math.max(ageMs, observedMs) >= QUIET_MS ? newestMs : 'busy'
  }

  /** Sleeps until the next decision. Fails at the time limit, or if the client has left. */
  async pause(): Promise<Result<void, Refusal>> {
    const { store, sleep } = this.#parts
    this.#startMs ??= store.wallMs()
    const waitedMs = Math.max(this.#sleptMs, store.wallMs() - this.#startMs)
    if (waitedMs >= WAIT_MS_MAX) return err(existsRefusal(this.#request, 'busy-version'))
    await sleep(POLL_MS)
    this.#sleptMs += POLL_MS
    if (!this.#request.isAbandoned?.()) return ok(undefined)
    return err(refusal('interrupted', 'The client closed the connection; nothing was stored.'))
  }
}

/** Returns the time up to which the release's files are known to be leftovers. */
export function leftoversUntilMsOf(files: readonly ReleaseFile[]): number {
  return files.reduce((ms, { record }) => Math.max(ms, record.leftoversUntilMs ?? 0), 0)
}

/**
 * Returns when the deploy that stored `file` was last active. Uploads after a quiet period belong
 * to another deploy.
 */
function lastActivityMs(file: FileRecord, files: readonly ReleaseFile[]): number {
  let lastMs = file.timeMs
  for (const { record } of files.toSorted((a, b) => a.timeMs - b.timeMs)) {
    if (record.timeMs - lastMs >= QUIET_MS) break
    lastMs = Math.max(lastMs, record.timeMs, record.activeMs ?? 0)
  }
  return lastMs
}
