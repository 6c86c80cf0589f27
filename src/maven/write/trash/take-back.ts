/**
 * Lets a publisher take back its own release, unless any of it has left the repository. A take-back
 * and a download never both succeed:
 *
 * 1. Each file's record gets a *hold*, and the read leases are waited out. A request that begins
 *    later finds the hold, and gets 503.
 * 2. Every node says whether it has handed out one of the files. If not, it promises to read the
 *    record again before it does, which stops the requests that began earlier.
 * 3. The files move to the trash, on condition that they still have the hold.
 *
 * After a crash the hold expires, and the next download removes it. No clock decides who wins.
 */

import type { MonotonicClock } from '../../../base/clock.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { Principal, RecentFilesReport, RepositoryHost } from '../../../slice/index.ts'
import { parseLayout } from '../../model/layout.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { endHold, TAKE_BACK_HOURS, uploadName } from '../../policy/usage/recent-files.ts'
import { type RecordKey, recordKeyOf } from '../../store/partition-key.ts'
import { decodeRecord, type FileRecord } from '../../store/record.ts'
import { forEachConcurrently, type Stream } from '../../store/walk.ts'
import type { VersionSources } from '../../store/whole-versions.ts'
import type { Withdrawals } from '../../store/withdrawals.ts'
import type { DeleteTarget } from './delete-target.ts'
import { streamSelection } from './selection.ts'

export type TakeBackParts = VersionSources & {
  readonly withdrawals: Withdrawals
  readonly monotonic: Pick<MonotonicClock, 'nowMs'>
  readonly context: Pick<RepositoryHost, 'cluster'>
}

/** Duration of a hold. Half of it is enough to remove a large release, also during a failover. */
const HOLD_MS = 2 * 60_000

const HOUR_MS = 60 * 60_000

type File = { readonly place: RecordKey; readonly record: FileRecord }

export type NotTakenBack = ReturnType<typeof notTakenBack>

type Checked<T = void> = Promise<Result<T, Refusal | NotTakenBack>>

export function notTakenBack(
  reason: string,
  next = 'Deploy a new version, or ask someone who may delete this one.',
) {
  const detail = `The release cannot be taken back, since ${reason}. It needs permission to delete.`
  const needed = { action: 'delete' } as const
  return { status: 403, title: 'Forbidden', kind: 'forbidden', detail, needed, next }
}

const SILENT = refusal(
  'unavailable',
  'Nothing was taken back, because a node that may have served the release does not answer. Try again when all nodes are up and upgraded.',
)

const CHANGED = refusal(
  'unavailable',
  'Nothing was taken back, because another request is changing the release. Try again.',
)

const TOO_SLOW = refusal(
  'unavailable',
  'Nothing was taken back, because the server was too slow. Try again.',
)

export class TakeBack {
  readonly #parts: TakeBackParts
  readonly #target: DeleteTarget
  readonly #principal: Principal

  constructor(parts: TakeBackParts, target: DeleteTarget, principal: Principal) {
    this.#parts = parts
    this.#target = target
    this.#principal = principal
  }

  /** Checks the release without holding it, so that a take-back that must fail delays no build. */
  async check(): Checked {
    const files = await this.#readOwnFiles()
    return files.ok ? this.#askAllNodes(files.value, false) : files
  }

  /** Calls `remove` once no file has left or can leave. It must take only files with the hold `id`. */
  async run<T>(id: string, remove: () => Promise<Result<T, Refusal>>): Checked<T> {
    const { store } = this.#parts
    const files = await this.#readOwnFiles()
    if (!files.ok) return files
    const held = await this.#hold(files.value, id)
    const removed = held.ok ? await remove() : held
    if (removed.ok) return removed
    await this.#changeAll(files.value, ({ place }) => endHold(store, place, id))
    return removed
  }

  async #hold(files: readonly File[], id: string): Checked {
    const { store } = this.#parts
    const hold = { id, untilMs: store.nowMs() + HOLD_MS }
    const written = await this.#changeAll(files, ({ place }) =>
      store.changeFile(place, (record) => ({ ...record, hold })),
    )
    if (!written.ok) return written
    const held = await this.#readOwnFiles()
    if (!held.ok) return held
    if (held.value.some(({ record }) => record.hold?.id !== id)) return err(CHANGED)
    const asked = await this.#askAllNodes(held.value, true)
    // Otherwise a download might stop the removal half-way.
    const hasTimeLeft = hold.untilMs - store.nowMs() > HOLD_MS / 2
    return hasTimeLeft || !asked.ok ? asked : err(TOO_SLOW)
  }

  /** Changes the records, and waits until no node answers from the old ones. */
  async #changeAll(
    files: readonly File[],
    change: (file: File) => Promise<Result<void, Refusal>>,
  ): Promise<Result<void, Refusal>> {
    async function* all(): Stream<File> {
      yield* files.map(ok)
    }
    const changed = await forEachConcurrently(all(), change)
    const artifacts = new Set(files.map(({ place }) => place.partitionKey))
    return this.#parts.withdrawals.acknowledge(changed, artifacts)
  }

  /** Reads all files of the release, and fails if a record shows that one is not a recent upload. */
  async #readOwnFiles(): Checked<readonly File[]> {
    const { repository, selectors } = this.#target
    const files: File[] = []
    for (const selector of selectors) {
      for await (const found of streamSelection(this.#parts, repository.name, selector)) {
        if (!found.ok) return found
        for (const { sortKey, value } of found.value.files) {
          const record = decodeRecord(value)
          const objection = this.#objectionTo(record)
          if (objection !== undefined) return err(notTakenBack(`${sortKey} ${objection}`))
          files.push({ place: recordKeyOf(repository.name, parseLayout(sortKey)), record })
        }
      }
    }
    return ok(files)
  }

  #objectionTo(record: FileRecord): string | undefined {
    if (record.imported) return 'was imported'
    if (record.wasInTrash) return 'was restored from the trash'
    if (record.publisher !== this.#principal.name) return 'has another publisher'
    if (record.publication !== undefined) return 'was promoted, or published from a stage'
    const isOld = this.#parts.store.nowMs() - record.timeMs >= TAKE_BACK_HOURS * HOUR_MS
    return isOld ? `is older than ${TAKE_BACK_HOURS} hours` : undefined
  }

  async #askAllNodes(files: readonly File[], areHeld: boolean): Checked {
    const { context, monotonic } = this.#parts
    if (!(await context.cluster.supports('take-back'))) {
      return err(notTakenBack('a node runs an older release, which cannot tell its downloads'))
    }
    const named = files.map(({ place, record }) => {
      return { name: uploadName(place, record), timeMs: record.timeMs }
    })
    const beganMs = monotonic.nowMs()
    const answers = await context.cluster.recentFilesReports({ files: named, areHeld })
    const { reports, hasSilentNodes } = answers
    if (reports.some(({ isHandedOut }) => isHandedOut)) {
      return err(notTakenBack('some of it was downloaded, promoted or exported'))
    }
    if (hasSilentNodes) return err(SILENT)
    const doubt = doubtAbout(named, reports, monotonic.nowMs() - beganMs)
    return doubt === undefined ? ok(undefined) : err(notTakenBack(doubt))
  }
}

/**
 * Says why the reports may lack a download. They are complete if one of these processes has accepted
 * each file, and all have been the only members since. They were made within `spanMs`.
 */
function doubtAbout(
  files: readonly { readonly name: string }[],
  reports: readonly RecentFilesReport[],
  spanMs: number,
): string | undefined {
  const uploads = reports.flatMap((report) => report.uploads.map((each) => ({ ...each, report })))
  const uploaded = new Set(uploads.map(({ name }) => name))
  if (files.some(({ name }) => !uploaded.has(name))) {
    return 'it was promoted, or the server has restarted or forgotten its upload'
  }
  for (const report of reports) {
    if (report.hasForgotten) return 'the server no longer knows whether it was downloaded'
    if (uploads.some(({ epoch }) => epoch !== report.epoch)) {
      return "the cluster's members have changed since the deploy"
    }
    if (uploads.some((each) => each.report !== report && each.ageMs + spanMs > report.uptimeMs)) {
      return 'a node has restarted since the deploy, and may have served it before'
    }
  }
  return undefined
}
