import { text, utf8 } from '../../base/bytes.ts'
import { concurrently } from '../../base/concurrently.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import { Mutex } from '../../base/mutex.ts'
import { type MapOperation, OPERATIONS_MAX } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type LayoutPath, readLayout } from '../model/layout.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { proxiesOf, type Repository } from '../repositories/repository.ts'
import type { ImportedBundles } from './imported-bundles.ts'
import { eachEntry, parseName } from './site-store.ts'
import { isWanted, lineOf, mayFailBuild, type WantedRulesParts } from './wanted-rules.ts'

export type WantedFilesParts = WantedRulesParts & { readonly jobs: Jobs }

export type WantedList = {
  /** Coordinates, in ascending order. */
  readonly wanted: readonly string[]
  /** Whether the list is at its limit, so that older requests may have been dropped. */
  readonly isFull: boolean
}

/** Number of files kept, the latest first. A failed build adds a few, and a person reads them. */
export const WANTED_FILES_MAX = 2_000

/** Age at which a request is dropped, after three monthly transfers have not brought its file. */
const AGE_MS_MAX = 90 * 86_400_000

/** Delay that batches a build's requests, but ends before its user can ask another node. */
const FLUSH_DELAY_MS = 250

/** Number of files that a node writes between two scans for surplus entries. */
const TRIM_INTERVAL_FILES = 100

/** Concurrent checks, few enough to leave the stores to builds. */
const CHECKS_MAX = 4

/** Maps `<repository>/<path>` to the time of the latest request. */
const PARTITION_KEY = 'wanted'

/**
 * The files that builds have requested from offline proxies in vain. The rules are applied before a
 * request is stored and again when it is listed, so later imports, claims and blocks take effect.
 */
export class WantedFiles {
  readonly #parts: WantedFilesParts
  readonly #bundles: ImportedBundles
  readonly #pending = new Set<string>()
  readonly #flushing = new Mutex()
  #job: Job | undefined
  #filesUntilTrim = 0

  constructor(parts: WantedFilesParts, bundles: ImportedBundles) {
    this.#parts = parts
    this.#bundles = bundles
  }

  open(): void {
    this.#job = this.#parts.jobs.start({
      name: 'wanted-files',
      run: () => this.#flush(),
      failure: 'could not store which files builds have requested from offline proxies; will retry',
    })
  }

  async close(): Promise<void> {
    await this.#flush()
  }

  /** Notes a failed download. It does no I/O, so that the response is not delayed. */
  note(repository: Repository, layout: LayoutPath, refusal: Refusal): void {
    if (layout.kind !== 'artifact' || !mayFailBuild(layout, refusal)) return
    if (!proxiesOf(repository).some(({ offline }) => offline)) return
    if (this.#pending.size < WANTED_FILES_MAX)
      this.#pending.add(`${repository.name}/${layout.path}`)
    this.#job?.wake(FLUSH_DELAY_MS)
  }

  async list(): Promise<Result<WantedList, Refusal>> {
    const flushed = await this.#flush()
    if (!flushed.ok) return flushed
    const names = await this.#trim()
    if (!names.ok) return names
    const withdrawals = await this.#bundles.withdrawals()
    if (!withdrawals.ok) return withdrawals
    // These are blocked or deleted on the exporting server.
    const withdrawn = new Set([...withdrawals.value.keys()].map((name) => parseName(name).path))
    const lines = await this.#select(
      names.value.filter((name) => !withdrawn.has(parseName(name).path)),
    )
    if (!lines.ok) return lines
    await this.#forget(names.value.filter((name) => !lines.value.has(name)))
    const wanted = [...new Set(lines.value.values())].sort()
    return ok({ wanted, isFull: names.value.length >= WANTED_FILES_MAX })
  }

  #flush(): Promise<Result<unknown, Refusal>> {
    return this.#flushing.run(async (): Promise<Result<unknown, Refusal>> => {
      const names = [...this.#pending]
      if (names.length === 0) return ok(undefined)
      const lines = await this.#select(names)
      if (!lines.ok) return lines
      const value = utf8(String(this.#parts.store.nowMs()))
      const written = await this.#write(
        [...lines.value.keys()].map((sortKey) => ({ kind: 'put', sortKey, value })),
      )
      if (!written.ok) return written
      for (const name of names) this.#pending.delete(name)
      this.#filesUntilTrim -= lines.value.size
      return this.#filesUntilTrim < 0 ? this.#trim() : written
    })
  }

  /** Returns the line of each file that belongs on the list, by its name. */
  async #select(names: readonly string[]): Promise<Result<ReadonlyMap<string, string>, Refusal>> {
    const lines = new Map<string, string>()
    let failure: Refusal | undefined
    await concurrently(names, CHECKS_MAX, async (name) => {
      const { repository, path } = parseName(name)
      const found = this.#parts.repositories.find(repository)
      const layout = readLayout(path)
      if (failure !== undefined || !found.ok || layout.kind !== 'artifact') return
      const line = lineOf(layout)
      if (line === undefined) return
      const wanted = await isWanted(this.#parts, found.value, layout)
      if (!wanted.ok) failure = wanted.error
      else if (wanted.value) lines.set(name, line)
    })
    return failure === undefined ? ok(lines) : err(failure)
  }

  /** Deletes the entries beyond the limit, and returns the others that have not expired. */
  async #trim(): Promise<Result<readonly string[], Refusal>> {
    const { store } = this.#parts
    const entries: { readonly name: string; readonly timeMs: number }[] = []
    const read = await eachEntry(store.mirror, PARTITION_KEY, (name, value) =>
      entries.push({ name, timeMs: Number(text(value)) }),
    )
    if (!read.ok) return read
    entries.sort((a, b) => b.timeMs - a.timeMs)
    await this.#forget(entries.splice(WANTED_FILES_MAX).map(({ name }) => name))
    this.#filesUntilTrim = TRIM_INTERVAL_FILES
    const oldestMs = store.nowMs() - AGE_MS_MAX
    return ok(entries.filter(({ timeMs }) => timeMs > oldestMs).map(({ name }) => name))
  }

  /** Deletes entries. After a failure they stay unlisted, and the next listing tries again. */
  async #forget(names: readonly string[]): Promise<void> {
    await this.#write(names.map((sortKey) => ({ kind: 'delete', sortKey })))
  }

  async #write(operations: readonly MapOperation[]): Promise<Result<void, Refusal>> {
    const { store } = this.#parts
    for (let at = 0; at < operations.length; at += OPERATIONS_MAX) {
      const batch = operations.slice(at, at + OPERATIONS_MAX)
      const written = await store.write(store.mirror, PARTITION_KEY, batch)
      if (!written.ok) return err(storeRefusal(written.error))
    }
    return ok(undefined)
  }
}
