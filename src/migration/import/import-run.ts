import { tmpdir } from 'node:os'
import { BATCH_FILES_MAX } from '../../api-types/import.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type Failure, fileFailure } from '../../client/failure.ts'
import type { Server } from '../../client/server.ts'
import { checkPath, METADATA_FILE } from '../../maven/index.ts'
import { Comparison } from './comparison.ts'
import { concurrencyLimit } from './concurrency-limit.ts'
import type { Copies } from './copies.ts'
import type { IsAccepted } from './leftovers.ts'
import type { Progress, Results } from './observers.ts'
import type { Finding, LeftOut, Skipped, Source, SourceFile } from './source.ts'
import { mayBeCopy, type Targets } from './target.ts'
import { type ImportUpload, type Taken, UPLOADS_MAX } from './upload.ts'

/** Files of a directory that are worked on at once: some batches, so that none waits for another. */
const LOCAL_FILES_MAX = 4 * BATCH_FILES_MAX

/** Counting reads the source's directories a second time, which a short import does not need. */
const COUNT_AFTER_FILES = 500

type RunParts = {
  readonly server: Server
  readonly source: Source
  readonly targets: Targets
  readonly copies: Copies
  readonly upload: ImportUpload
  readonly report: Results
  readonly progress: Progress
  readonly isAccepted: IsAccepted
}

/** The steps of one import. Each resolves with what has ended it early, if anything has. */
export class ImportRun {
  readonly #parts: RunParts
  /** Telling copies from own files may ask the server, and its upstreams. */
  readonly #asking = concurrencyLimit(UPLOADS_MAX)
  #isCopying = false

  constructor(parts: RunParts) {
    this.#parts = parts
  }

  /** With `isDryRun` it only finds out where the files would go. */
  async copy(isDryRun: boolean): Promise<Failure | undefined> {
    const { source, report, progress } = this.#parts
    progress.begin('listing')
    try {
      progress.total = await source.list?.((files) => progress.show(files))
    } catch (error) {
      return fileFailure(`the file list cannot be written to ${tmpdir()}`, error)
    }
    progress.begin('copying')
    const note = (finding: LeftOut | Skipped) =>
      'skipped' in finding ? report.skip(finding) : report.add(finding, { missing: finding.why })
    source.leftOut?.forEach(note)
    this.#isCopying = true
    const filesMax = source.isLocal ? LOCAL_FILES_MAX : UPLOADS_MAX
    const failure = await forEachFile(source.findings(), filesMax, note, async (file) => {
      const taken = await this.#take(file, isDryRun)
      if (!taken.ok) return taken
      if ('skipped' in taken.value) report.skip(taken.value)
      else report.add(file, taken.value)
      if (progress.total === undefined && report.files === COUNT_AFTER_FILES) void this.#count()
      return taken
    })
    this.#isCopying = false
    return failure
  }

  /** `findings` are those of the source as it is now, with what was deployed during the copy. */
  async compare(findings: AsyncIterable<Finding>): Promise<Failure | undefined> {
    const { server, source, copies, targets, upload, report, progress, isAccepted } = this.#parts
    const comparison = new Comparison()
    const startMs = performance.now()
    progress.begin('comparing')
    progress.total = report.files
    let done = 0
    const note = (finding: LeftOut | Skipped) => {
      if ('skipped' in finding) return
      comparison.add({ file: finding.place, why: finding.why }, isAccepted(finding.place))
    }
    source.leftOut?.forEach(note)
    const failure = await forEachFile(findings, UPLOADS_MAX, note, async (found) => {
      const { file } = await copies.sort(found)
      const target = targets.of(file)
      done += 1
      progress.show(done)
      const isCopy = 'repository' in target && target.origin !== undefined
      if (!isCopy && file.path.endsWith(METADATA_FILE)) return ok(undefined)
      if (!isCopy && 'repository' in target) comparison.expect(target.repository, file.path)
      const compared =
        'missing' in target
          ? ok({ why: target.missing, isKept: false })
          : await upload.difference(file, target)
      if (!compared.ok) return compared
      const difference = compared.value && { file: file.place, why: compared.value.why }
      comparison.add(difference, compared.value?.isKept || isAccepted(file.place))
      return compared
    })
    if (failure !== undefined) return failure
    const searched = source.isWhole ? await comparison.findExtra(server) : ok(undefined)
    if (!searched.ok) return searched.error
    report.compared = { ...comparison.result, durationMs: Math.round(performance.now() - startMs) }
    return undefined
  }

  async #take(found: SourceFile, isDryRun: boolean): Promise<Result<Taken, Failure>> {
    const { copies, targets, upload } = this.#parts
    const sorted = await this.#asking(() => copies.sort(found))
    if (isDryRun) {
      const named = checkPath(found.path)
      if (!named.ok) return ok({ missing: named.error.detail })
      const target = targets.of(sorted.file)
      return ok('missing' in target ? target : { ...target, isNew: true, sizeBytes: 0 })
    }
    const taken = await upload.take(sorted.file)
    if (!taken.ok || !('repository' in taken.value)) return taken
    const removed = await this.#asking(() => copies.removeEarlier(sorted))
    return removed.ok ? taken : removed
  }

  /** Runs beside the copy, and gives up when that ends first. */
  async #count(): Promise<void> {
    let total = 0
    for await (const finding of this.#parts.source.findings()) {
      if (!this.#isCopying) return
      if (!('skipped' in finding)) total += 1
    }
    if (this.#isCopying) this.#parts.progress.total = total
  }
}

/**
 * Works on many files at once, and on the metadata of a directory after all files in it. The copies
 * of a proxy are stored before the next repository begins, since a deploy claims a group of which
 * there are none. Ends with the failure that stopped it, if one did.
 */
async function forEachFile(
  findings: AsyncIterable<Finding>,
  filesMax: number,
  note: (finding: LeftOut | Skipped) => void,
  work: (file: SourceFile) => Promise<Result<unknown, Failure>>,
): Promise<Failure | undefined> {
  const underWay = new Map<Promise<void>, string>()
  let next = Promise.withResolvers<void>()
  let failure: Failure | undefined
  let last: SourceFile | undefined
  const run = async (file: SourceFile) => {
    const { path } = file
    if (path.endsWith(METADATA_FILE)) {
      const directory = path.slice(0, -METADATA_FILE.length)
      const inside = [...underWay].filter(([, other]) => other.startsWith(directory))
      await Promise.all(inside.map(([done]) => done))
    }
    const worked = failure === undefined ? await work(file) : err(failure)
    if (!worked.ok) failure ??= worked.error
  }
  for await (const finding of findings) {
    if (failure !== undefined) break
    if (!('path' in finding)) {
      note(finding)
      continue
    }
    if (last?.repository !== finding.repository && mayBeCopy(last))
      await Promise.all(underWay.keys())
    last = finding
    const done = run(finding).finally(() => {
      underWay.delete(done)
      next.resolve()
    })
    underWay.set(done, finding.path)
    while (underWay.size >= filesMax) {
      await next.promise
      next = Promise.withResolvers()
    }
  }
  await Promise.all(underWay.keys())
  return failure
}
