import { text, utf8 } from '../../base/bytes.ts'
import { concurrently } from '../../base/concurrently.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import { Mutex } from '../../base/mutex.ts'
import { type MapOperation, OPERATIONS_MAX } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type ArtifactPath, type LayoutPath, readLayout } from '../model/layout.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import { OfflineAnswers } from '../proxy/offline-answers.ts'
import type { Reader } from '../read/reader.ts'
import { proxiesOf, type Repository } from '../repositories/repository.ts'
import { bundledAmong } from './bundled-versions.ts'
import type { ImportedBundles } from './imported-bundles.ts'
import { eachEntry, parseName } from './site-store.ts'
import {
  filesOfLine,
  type Listing,
  lineOf,
  listingOf,
  mayFailBuild,
  type WantedRulesParts,
} from './wanted-rules.ts'

export type WantedFilesParts = WantedRulesParts & { readonly jobs: Jobs; readonly reader: Reader }

export type WantedList = {
  /** Coordinates, in ascending order. */
  readonly wanted: readonly string[]
  /** Coordinates that are left out because they may be our own. */
  readonly heldBack: readonly string[]
  /** The versions among a project's `present` ones that a list may mention. */
  readonly bundled?: readonly string[]
  /** Whether the list is at its limit, so that older requests may have been dropped. */
  readonly isFull: boolean
}

/** What a project needs from a repository, and the groupIds of its organization. */
export type ProjectLines = {
  readonly repository: string
  readonly lines: readonly string[]
  readonly groups: readonly string[]
  readonly present?: readonly string[] | undefined
}

type Candidate = {
  readonly repository: Repository
  readonly layout: ArtifactPath
  readonly line: string
}

type MissingFile = Candidate & { readonly listing: Listing }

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

/**
 * The partition keys, which map `<repository>/<path>` to the time of the latest request. Each has
 * its own limit, so that our own names never displace others.
 */
const LISTINGS: readonly Listing[] = ['wanted', 'held-back']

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
    const stored = await this.#read()
    if (!stored.ok) return stored
    const { names, isFull } = stored.value
    const missing = await this.#selectObtainable(this.#parse(names))
    if (!missing.ok) return missing
    const kept = new Set(missing.value.map(nameOf))
    await this.#forget(names.filter((name) => !kept.has(name)))
    return ok({ ...linesOf(missing.value), isFull })
  }

  /** Applies the list's rules to the lines of a project. It stores nothing. */
  async check(project: ProjectLines): Promise<Result<WantedList, Refusal>> {
    const found = this.#parts.repositories.find(project.repository)
    if (!found.ok) return found
    const repository = found.value
    if (!proxiesOf(repository).some(({ offline }) => offline)) {
      const detail = `'${repository.name}' has no offline proxy. Use the server inside the air gap, after its first import.`
      return err(refusal('policy', detail))
    }
    const files = project.lines.flatMap((line) =>
      filesOfLine(line).map((layout) => ({ repository, layout, line })),
    )
    const missing = await this.#selectObtainable(files, project.groups)
    if (!missing.ok) return missing
    const { reader } = this.#parts
    const bundled = await bundledAmong(reader, this.#bundles, repository, project.present ?? [])
    if (!bundled.ok) return bundled
    return ok({ ...linesOf(missing.value), bundled: bundled.value, isFull: false })
  }

  /** Takes these paths off the list, until a build requests them again. */
  async forgetRequests(paths: readonly string[]): Promise<void> {
    const requests = await this.#requestsFor(paths)
    if (requests.ok) await this.#forget(requests.value)
  }

  /** Reports whether a build has requested one of these missing files, and gets a 404 for it. */
  async wasAnyNotFound(paths: readonly string[]): Promise<Result<boolean, Refusal>> {
    const requests = await this.#requestsFor(paths)
    if (!requests.ok) return requests
    const offline = new OfflineAnswers(this.#parts)
    for (const { repository, layout } of this.#parse(requests.value)) {
      if (!(await offline.findRefusal(proxiesOf(repository), layout))) return ok(true)
    }
    return ok(false)
  }

  async #requestsFor(paths: readonly string[]): Promise<Result<readonly string[], Refusal>> {
    const stored = await this.#read()
    if (!stored.ok) return stored
    const selected = new Set(paths)
    return ok(stored.value.names.filter((name) => selected.has(parseName(name).path)))
  }

  async #read() {
    const flushed = await this.#flush()
    return flushed.ok ? this.#trimAll() : flushed
  }

  #flush(): Promise<Result<unknown, Refusal>> {
    return this.#flushing.run(async (): Promise<Result<unknown, Refusal>> => {
      const names = [...this.#pending]
      if (names.length === 0) return ok(undefined)
      const missing = await this.#select(this.#parse(names))
      if (!missing.ok) return missing
      const value = utf8(String(this.#parts.store.nowMs()))
      for (const [listing, files] of Map.groupBy(missing.value, (file) => file.listing)) {
        const written = await this.#write(
          listing,
          files.map((file) => ({ kind: 'put', sortKey: nameOf(file), value })),
        )
        if (!written.ok) return written
      }
      for (const name of names) this.#pending.delete(name)
      this.#filesUntilTrim -= missing.value.length
      return this.#filesUntilTrim < 0 ? this.#trimAll() : missing
    })
  }

  #parse(names: readonly string[]): readonly Candidate[] {
    return names.map(parseName).flatMap(({ repository, path }) => {
      const found = this.#parts.repositories.find(repository)
      const layout = readLayout(path)
      if (!found.ok || layout.kind !== 'artifact') return []
      const line = lineOf(layout)
      return line === undefined ? [] : { repository: found.value, layout, line }
    })
  }

  /** Selects among the files that are neither blocked nor deleted on the exporting server. */
  async #selectObtainable(files: readonly Candidate[], projectGroups?: readonly string[]) {
    const missing = await this.#select(files, projectGroups)
    if (!missing.ok || missing.value.length === 0) return missing
    const withdrawals = await this.#bundles.withdrawals()
    if (!withdrawals.ok) return withdrawals
    const withdrawn = new Set([...withdrawals.value.keys()].map((name) => parseName(name).path))
    return ok(missing.value.filter(({ layout }) => !withdrawn.has(layout.path)))
  }

  /** Returns the files that belong on a list. */
  async #select(
    files: readonly Candidate[],
    projectGroups?: readonly string[],
  ): Promise<Result<readonly MissingFile[], Refusal>> {
    const missing: MissingFile[] = []
    let failure: Refusal | undefined
    await concurrently(files, CHECKS_MAX, async (file) => {
      if (failure !== undefined) return
      const listing = await listingOf(this.#parts, file.repository, file.layout, projectGroups)
      if (!listing.ok) failure = listing.error
      else if (listing.value) missing.push({ ...file, listing: listing.value })
    })
    return failure === undefined ? ok(missing) : err(failure)
  }

  async #trimAll() {
    const wanted = await this.#trim('wanted')
    if (!wanted.ok) return wanted
    const heldBack = await this.#trim('held-back')
    if (!heldBack.ok) return heldBack
    const names = [...new Set([...wanted.value, ...heldBack.value])]
    return ok({ names, isFull: wanted.value.length >= WANTED_FILES_MAX })
  }

  /** Deletes the entries beyond the limit, and returns the others that have not expired. */
  async #trim(listing: Listing): Promise<Result<readonly string[], Refusal>> {
    const { store } = this.#parts
    const entries: { readonly name: string; readonly timeMs: number }[] = []
    const read = await eachEntry(store.mirror, listing, (name, value) =>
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
    const deletes = names.map((sortKey) => ({ kind: 'delete', sortKey }) as const)
    for (const listing of LISTINGS) await this.#write(listing, deletes)
  }

  async #write(
    listing: Listing,
    operations: readonly MapOperation[],
  ): Promise<Result<void, Refusal>> {
    const { store } = this.#parts
    for (let at = 0; at < operations.length; at += OPERATIONS_MAX) {
      const batch = operations.slice(at, at + OPERATIONS_MAX)
      const written = await store.write(store.mirror, listing, batch)
      if (!written.ok) return err(storeRefusal(written.error))
    }
    return ok(undefined)
  }
}

function nameOf({ repository, layout }: Candidate): string {
  return `${repository.name}/${layout.path}`
}

function linesOf(files: readonly MissingFile[]): Omit<WantedList, 'isFull'> {
  const linesOn = (listing: Listing) =>
    [...new Set(files.filter((file) => file.listing === listing).map(({ line }) => line))].sort()
  return { wanted: linesOn('wanted'), heldBack: linesOn('held-back') }
}
