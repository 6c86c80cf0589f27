import { tmpdir } from 'node:os'
import { BATCH_FILES_MAX } from '../../api-types/import.ts'
import { ok, type Result } from '../../base/result.ts'
import { type Failure, fileFailure } from '../../client/failure.ts'
import type { Server } from '../../client/server.ts'
import { checkPath, METADATA_FILE } from '../../maven/index.ts'
import { Comparison } from './comparison.ts'
import { concurrencyLimit } from './concurrency-limit.ts'
import type { Copies } from './copies.ts'
import type { IsAccepted } from './leftovers.ts'
import type { Progress, Results } from './observers.ts'
import type { Finding, LeftOut, Skipped, Source, SourceFile } from './source.ts'
import { isProxyTarget, mayBeCopy, type Targets } from './target.ts'
import { type ImportOutcome, type ImportUpload, UPLOADS_MAX } from './upload.ts'

/**
 * Local files processed concurrently. Enough for several batches, so that their uploads overlap.
 */
const LOCAL_FILES_MAX = 4 * BATCH_FILES_MAX

/**
 * Number of files after which counting the total starts. Counting lists the source a second time,
 * which a short import does not need.
 */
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

/** The steps of one import. Each step returns the failure that stopped it, if any. */
export class ImportRun {
  readonly #parts: RunParts
  /** Limits concurrent classification of files, which may query the server and its upstreams. */
  readonly #limitLookups = concurrencyLimit(UPLOADS_MAX)
  #isCopying = false

  constructor(parts: RunParts) {
    this.#parts = parts
  }

  /** Copies all files. With `isDryRun`, it only determines their target repositories. */
  async copy(isDryRun: boolean): Promise<Failure | undefined> {
    const { source, report, progress } = this.#parts
    progress.begin('listing')
    try {
      progress.total = await source.list?.((files) => progress.show(files))
    } catch (error) {
      return fileFailure(`the file list cannot be written to ${tmpdir()}`, error)
    }
    progress.begin('copying')
    const onNotImported = (finding: LeftOut | Skipped) => {
      if ('skipped' in finding) report.skip(finding)
      else report.add(finding, { missing: finding.why })
    }
    source.leftOut?.forEach(onNotImported)
    this.#isCopying = true
    const filesMax = source.isLocal ? LOCAL_FILES_MAX : UPLOADS_MAX
    const failure = await forEachFile(source.findings(), filesMax, onNotImported, async (file) => {
      const outcome = await this.#importFile(file, isDryRun)
      if (!outcome.ok) return outcome
      if ('skipped' in outcome.value) report.skip(outcome.value)
      else report.add(file, outcome.value)
      if (progress.total === undefined && report.files === COUNT_AFTER_FILES) void this.#count()
      return outcome
    })
    this.#isCopying = false
    return failure
  }

  /**
   * Compares the source with Aether. `findings` should be current, so that they include files
   * deployed during the copy.
   */
  async compare(findings: AsyncIterable<Finding>): Promise<Failure | undefined> {
    const { server, source, copies, targets, upload, report, progress, isAccepted } = this.#parts
    const comparison = new Comparison()
    const startMs = performance.now()
    progress.begin('comparing')
    progress.total = report.files
    let done = 0
    const onNotImported = (finding: LeftOut | Skipped) => {
      if ('skipped' in finding) return
      const { place, why } = finding
      comparison.add({ file: place, why }, { isExcused: isAccepted(place) })
    }
    source.leftOut?.forEach(onNotImported)
    const failure = await forEachFile(findings, UPLOADS_MAX, onNotImported, async (found) => {
      const classified = await copies.classify(found)
      if (!classified.ok) return classified
      const { file } = classified.value
      const target = targets.of(file)
      done += 1
      progress.show(done)
      if (!isProxyTarget(target)) {
        // Each server generates its own hosted metadata.
        if (file.path.endsWith(METADATA_FILE)) return ok(undefined)
        if ('repository' in target) comparison.expect(target.repository, file.path)
      }
      const compared =
        'missing' in target
          ? ok({ why: target.missing, isLocalChange: false })
          : await upload.difference(file, target)
      if (!compared.ok) return compared
      const difference = compared.value && { file: file.place, why: compared.value.why }
      const isExcused = compared.value?.isLocalChange || isAccepted(file.place)
      comparison.add(difference, { isExcused })
      return compared
    })
    if (failure !== undefined) return failure
    const searched = source.isWhole ? await comparison.findExtra(server) : ok(undefined)
    if (!searched.ok) return searched.error
    report.compared = { ...comparison.result, durationMs: Math.round(performance.now() - startMs) }
    return undefined
  }

  async #importFile(found: SourceFile, isDryRun: boolean): Promise<Result<ImportOutcome, Failure>> {
    const { copies, targets, upload } = this.#parts
    const classified = await this.#limitLookups(() => copies.classify(found))
    if (!classified.ok) return classified
    if (isDryRun) {
      const validPath = checkPath(found.path)
      if (!validPath.ok) return ok({ missing: validPath.error.detail })
      const target = targets.of(classified.value.file)
      return ok('missing' in target ? target : { ...target, isNew: true, sizeBytes: 0 })
    }
    const outcome = await upload.upload(classified.value.file)
    if (!outcome.ok || !('repository' in outcome.value)) return outcome
    const removed = await this.#limitLookups(() => copies.removeDeployedDuplicate(classified.value))
    return removed.ok ? outcome : removed
  }

  /** Counts the source files for the progress display. Stops if the copy finishes first. */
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
 * Processes up to `filesMax` files concurrently, and returns the failure that stopped it, if any.
 *
 * A directory's metadata waits for the files in and below that directory that were yielded before
 * it. A proxy's cached files are finished before the next repository starts, because a deploy
 * claims its groupId unless that groupId has cached files.
 */
async function forEachFile(
  findings: AsyncIterable<Finding>,
  filesMax: number,
  onNotImported: (finding: LeftOut | Skipped) => void,
  work: (file: SourceFile) => Promise<Result<unknown, Failure>>,
): Promise<Failure | undefined> {
  /** The path of each file that is being processed, by the promise of its completion. */
  const inFlight = new Map<Promise<void>, string>()
  let slotFreed = Promise.withResolvers<void>()
  let failure: Failure | undefined
  let previous: SourceFile | undefined
  const run = async (file: SourceFile) => {
    const { path } = file
    if (path.endsWith(METADATA_FILE)) {
      const directory = path.slice(0, -METADATA_FILE.length)
      const inside = [...inFlight].filter(([, other]) => other.startsWith(directory))
      await Promise.all(inside.map(([done]) => done))
    }
    if (failure !== undefined) return
    const result = await work(file)
    if (!result.ok) failure ??= result.error
  }
  for await (const finding of findings) {
    if (failure !== undefined) break
    if (!('path' in finding)) {
      onNotImported(finding)
      continue
    }
    const isLeavingProxy = previous?.repository !== finding.repository && mayBeCopy(previous)
    if (isLeavingProxy) await Promise.all(inFlight.keys())
    previous = finding
    const done = run(finding).finally(() => {
      inFlight.delete(done)
      slotFreed.resolve()
    })
    inFlight.set(done, finding.path)
    while (inFlight.size >= filesMax) {
      await slotFreed.promise
      slotFreed = Promise.withResolvers()
    }
  }
  await Promise.all(inFlight.keys())
  return failure
}
