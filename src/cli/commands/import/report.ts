import { showBytes } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import type { Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import type { Compared } from '../../../migration/import/comparison.ts'
import type { Hidden } from '../../../migration/import/copies.ts'
import type { ImportFlags } from '../../../migration/import/flags.ts'
import { type IsAccepted, leftoverLine } from '../../../migration/import/leftovers.ts'
import type { Results } from '../../../migration/import/observers.ts'
import type { Skipped, Source } from '../../../migration/import/source.ts'
import { type ImportOutcome, LOCAL_CHANGES } from '../../../migration/import/upload.ts'
import { table } from '../../output/table.ts'
import type { Report, Session } from '../../session/session.ts'
import type { ImportProgress } from './progress.ts'

/** Maximum number of missing files that the JSON output lists by name. Stderr has no such limit. */
const LISTED_MAX = 10_000

type RepositoryCounts = { files: number; newFiles: number; bytes: number }

/** Files that are missing for the same reason. `next` is the fix for all of them. */
type MissingGroup = { files: number; readonly next: string }

/** Counts the outcomes of an import's files, and lists the files that were not imported. */
export class ImportReport implements Results {
  compared: Compared | undefined
  readonly #from: string
  readonly #source: Source
  readonly #session: Session
  readonly #progress: ImportProgress
  readonly #isAccepted: IsAccepted
  readonly #countsByRepository = new Map<string, RepositoryCounts>()
  readonly #missingByReason = new Map<string, MissingGroup>()
  readonly #missing: { readonly file: string; readonly why: string }[] = []
  readonly #skippedByReason = new Map<string, number>()
  readonly #warnings: string[] = []
  #files = 0
  #missingFiles = 0
  #acceptedFiles = 0
  #bytes = 0

  constructor(
    from: string,
    source: Source,
    session: Session,
    progress: ImportProgress,
    isAccepted: IsAccepted,
  ) {
    this.#isAccepted = isAccepted
    this.#from = from
    this.#source = source
    this.#session = session
    this.#progress = progress
  }

  get files(): number {
    return this.#files
  }

  add(
    { place }: { readonly place: string },
    fileResult: Exclude<ImportOutcome, { skipped: string }>,
  ): void {
    this.#files += 1
    if ('missing' in fileResult) {
      this.#addMissing(place, fileResult)
    } else {
      const { repository, isNew, sizeBytes } = fileResult
      const count = this.#countsByRepository.get(repository) ?? { files: 0, newFiles: 0, bytes: 0 }
      count.files += 1
      if (isNew) count.newFiles += 1
      count.bytes += sizeBytes
      this.#bytes += sizeBytes
      this.#countsByRepository.set(repository, count)
    }
    this.#progress.show(this.#files, this.#bytes)
  }

  hasNewFilesIn(repository: string): boolean {
    return (this.#countsByRepository.get(repository)?.newFiles ?? 0) > 0
  }

  /** Returns the repositories that files were imported into. */
  repositories(): readonly string[] {
    return [...this.#countsByRepository.keys()]
  }

  warn(text: string): void {
    this.#warnings.push(text)
  }

  skip({ skipped: why }: Pick<Skipped, 'skipped'>): void {
    this.#skippedByReason.set(why, (this.#skippedByReason.get(why) ?? 0) + 1)
  }

  /** Builds the final report. `failure` is the error that stopped the import early, if any. */
  end(failure: Failure | undefined, hidden: Hidden, flags: ImportFlags): Result<Report, Failure> {
    this.#progress.clear()
    const data = {
      from: this.#from,
      kind: this.#source.kind,
      repositories: Object.fromEntries(this.#countsByRepository),
      missingFiles: this.#missingFiles,
      missing: this.#missing,
      acceptedFiles: this.#acceptedFiles,
      leftOut: [...this.#missingByReason].map(([why, { files, next }]) => ({ why, files, next })),
      others: this.#source.others ?? [],
      skipped: [...this.#skippedByReason].map(([why, files]) => ({ why, files })),
      warnings: this.#warnings,
      hidden: hidden.artifacts,
      unchecked: hidden.unchecked,
      comparison: this.compared,
    }
    const summary = this.#summaryLines(flags.dryRun ? 'to import' : 'are new')
    const details = [
      ...comparisonLines(this.compared),
      // Only `aether migrate` sets `flags.repositories`. Its plan already warns about hidden
      // artifacts.
      ...(flags.repositories ? [] : hiddenArtifactWarnings(hidden, this.#command(), flags)),
    ]
    const lines = [...summary, ...details.map(plain)]
    if (failure !== undefined) {
      const message = `the import stopped early: ${failure.message}`
      return err({ ...failure, message, lines, next: failure.next ?? RETRY_HINT, data })
    }
    const different = this.compared?.differentFiles ?? 0
    if (this.#missingFiles + different === 0) return ok({ data, text: lines.join('\n') })
    const message =
      this.#missingFiles > 0
        ? `${this.#missingFiles} of ${this.#files} files are missing on the server`
        : `${showCount(different, 'file differs', 'files differ')} after the copy, which can happen if builds are still deploying to the source server`
    const next = this.#missing.length === 0 ? RETRY_HINT : leftoversAdvice()
    return err({ kind: 'refused', cause: 'incomplete-import', message, lines, next, data })
  }

  /** Returns the `aether import` command with this import's source and `--repository` flag. */
  #command(): string {
    const { repository } = this.#session
    const command = `aether import ${shellWord(this.#from)}`
    return repository === undefined ? command : `${command} --repository ${shellWord(repository)}`
  }

  #addMissing(
    place: string,
    { missing: why, next }: Extract<ImportOutcome, { missing: string }>,
  ): void {
    if (this.#isAccepted(place)) {
      this.#acceptedFiles += 1
      return
    }
    this.#missingFiles += 1
    if (next !== undefined) {
      const group = this.#missingByReason.get(why) ?? { files: 0, next }
      group.files += 1
      this.#missingByReason.set(why, group)
      return
    }
    this.#progress.clear()
    this.#session.environment.stderr.write(`${leftoverLine(place, why)}\n`)
    if (this.#missing.length < LISTED_MAX) this.#missing.push({ file: place, why })
  }

  #summaryLines(newFilesLabel: string): string[] {
    const { kind, others = [] } = this.#source
    const rows = [...this.#countsByRepository].map(([name, { files, newFiles, bytes }]) => [
      name,
      showCount(files, 'file'),
      `${newFiles} ${newFilesLabel}`,
      showBytes(bytes),
    ])
    const overwriteHint = `  To import all of them anyway: ${this.#command()} --overwrite`
    const missingLines = [...this.#missingByReason].flatMap(([why, { files, next }]) => [
      `${showCount(files, 'file')} cannot be imported: ${why}`,
      `  ${next}`,
    ])
    const lines = [
      `${this.#from} contains ${kind}.`,
      ...table(rows.toSorted()).map((row) => `  ${row}`),
    ]
    if (others.length > 0) lines.push(`Ignored (not repositories): ${others.join(', ')}`)
    for (const [why, files] of this.#skippedByReason) {
      lines.push(`${showCount(files, 'file is', 'files are')} skipped: ${why}`)
    }
    if (LOCAL_CHANGES.some((why) => this.#skippedByReason.has(why))) lines.push(overwriteHint)
    if (this.#acceptedFiles > 0) {
      lines.push(
        `${showCount(this.#acceptedFiles, 'file is', 'files are')} skipped because of --accept-leftovers.`,
      )
    }
    const warnings = this.#warnings.map((text) => `Warning: ${text}`)
    return [...lines, ...missingLines, ...warnings].map(plain)
  }
}

/** Maximum number of names in a printed list. The JSON output lists more. */
const NAMES_MAX = 10

function truncatedList(names: readonly string[], count = names.length): readonly string[] {
  return [
    ...names.slice(0, NAMES_MAX).map((name) => `  ${name}`),
    ...(count > NAMES_MAX ? [`  and ${count - NAMES_MAX} more`] : []),
  ]
}

function comparisonLines(compared: Compared | undefined): readonly string[] {
  if (compared === undefined) return []
  const { files, differentFiles, different, excusedFiles, extraFiles, extra } = compared
  const exceptions =
    excusedFiles === 0
      ? ''
      : `, except ${excusedFiles} that were skipped or listed in --accept-leftovers`
  const outcome =
    differentFiles === 0 ? `all are present${exceptions}.` : `${differentFiles} differ.`
  const extraFilesWarning = `Warning: ${showCount(extraFiles, 'file exists', 'files exist')} only on this server, and may have been deleted from the source:`
  return [
    `Compared the paths and checksums of ${showCount(files, 'file')}: ${outcome}`,
    ...truncatedList(
      different.map(({ file, why }) => `${file}: ${why}`),
      differentFiles,
    ),
    ...(extraFiles === 0 ? [] : [extraFilesWarning, ...truncatedList(extra, extraFiles)]),
  ]
}

function hiddenArtifactWarnings(
  hidden: Hidden,
  command: string,
  { asCached }: ImportFlags,
): readonly string[] {
  const byUpstream = Map.groupBy(hidden.artifacts, ({ repository }) => repository)
  const lines = [...byUpstream].flatMap(([name, artifacts]) => [
    `Warning: the upstream of ${name} has these artifacts too. Importing an artifact into a hosted repository claims it, so builds cannot download its other versions from the upstream, unless Central's listings show that it is public:`,
    ...truncatedList(artifacts.map(({ artifact }) => artifact)),
  ])
  if (asCached && lines.length > 0) {
    lines.push(
      '--as-cached could not cache all files of these artifacts, ' +
        'because the upstream lacks some files or has different content for them.',
    )
  }
  const { repositories, groups } = hidden.unchecked
  if (groups.length > 0) {
    const reason = asCached
      ? `Warning: ${repositories.join(' and ')} could not be queried.`
      : 'Upstreams were not checked for the groupIds below.'
    lines.push(
      `${reason} Artifacts with these groupIds may also exist upstream. After the import, builds cannot download the upstream versions of an imported artifact, unless Central's listings show that it is public:`,
      ...truncatedList(groups),
    )
  }
  if (lines.length === 0) return []
  // Repeating --as-cached helps only if an upstream could not be queried.
  if (asCached && groups.length === 0) return lines
  return [...lines, `To import upstream artifacts as cached files instead: ${command} --as-cached`]
}

/** Returns the advice after an import that left files out. `path` is a file that lists them. */
export function leftoversAdvice(path?: string): string {
  const how =
    path === undefined
      ? 'copy their lines from this report into a file, and add --accept-leftovers <file>'
      : `add: --accept-leftovers ${shellWord(path)}`
  return `${RETRY_HINT}\n  To skip files, ${how}`
}

const RETRY_HINT = 'Fix the errors and run the command again. It resumes where it stopped.'
