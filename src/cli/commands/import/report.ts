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
import { LOCAL_CHANGES, type Taken } from '../../../migration/import/upload.ts'
import { megabytes } from '../../output/progress.ts'
import { table } from '../../output/table.ts'
import type { Report, Session } from '../../session/session.ts'
import type { ImportProgress } from './progress.ts'

/** The JSON document lists no more; all are on stderr. */
const LISTED_MAX = 10_000

type Count = { files: number; newFiles: number; bytes: number }

/** Files that are missing for one reason, which one command mends. */
type Group = { files: number; readonly next: string }

/**
 * Counts what becomes of the files of an import, and lists those that the server does not have
 * after it.
 */
export class ImportReport implements Results {
  compared: Compared | undefined
  readonly #from: string
  readonly #source: Source
  readonly #session: Session
  readonly #progress: ImportProgress
  readonly #isAccepted: IsAccepted
  readonly #counts = new Map<string, Count>()
  readonly #groups = new Map<string, Group>()
  readonly #missing: { readonly file: string; readonly why: string }[] = []
  readonly #skipped = new Map<string, number>()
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

  add({ place }: { readonly place: string }, taken: Exclude<Taken, { skipped: string }>): void {
    this.#files += 1
    if ('missing' in taken) this.#miss(place, taken)
    else {
      const { repository, isNew, sizeBytes } = taken
      const count = this.#counts.get(repository) ?? { files: 0, newFiles: 0, bytes: 0 }
      count.files += 1
      if (isNew) count.newFiles += 1
      count.bytes += sizeBytes
      this.#bytes += sizeBytes
      this.#counts.set(repository, count)
    }
    this.#progress.show(this.#files, this.#bytes)
  }

  hasNewFilesIn(repository: string): boolean {
    return (this.#counts.get(repository)?.newFiles ?? 0) > 0
  }

  /** The repositories that have got files. */
  repositories(): readonly string[] {
    return [...this.#counts.keys()]
  }

  warn(text: string): void {
    this.#warnings.push(text)
  }

  skip({ skipped: why }: Pick<Skipped, 'skipped'>): void {
    this.#skipped.set(why, (this.#skipped.get(why) ?? 0) + 1)
  }

  /** `failure` is what ended it early. */
  end(failure: Failure | undefined, hidden: Hidden, flags: ImportFlags): Result<Report, Failure> {
    this.#progress.clear()
    const data = {
      from: this.#from,
      kind: this.#source.kind,
      repositories: Object.fromEntries(this.#counts),
      missingFiles: this.#missingFiles,
      missing: this.#missing,
      acceptedFiles: this.#acceptedFiles,
      leftOut: [...this.#groups].map(([why, { files, next }]) => ({ why, files, next })),
      others: this.#source.others ?? [],
      skipped: [...this.#skipped].map(([why, files]) => ({ why, files })),
      warnings: this.#warnings,
      hidden: hidden.artifacts,
      unchecked: hidden.unchecked,
      comparison: this.compared,
    }
    const counts = this.#lines(flags.dryRun ? 'to import' : 'are new')
    const more = [
      ...comparisonOf(this.compared),
      // A migration has these in its plan.
      ...(flags.repositories ? [] : warningsOf(hidden, this.#command(), flags)),
    ]
    const lines = [...counts, ...more.map(plain)]
    if (failure !== undefined) {
      const message = `the import stopped early: ${failure.message}`
      return err({ ...failure, message, lines, next: failure.next ?? REPEAT, data })
    }
    const different = this.compared?.differentFiles ?? 0
    if (this.#missingFiles + different === 0) return ok({ data, text: lines.join('\n') })
    const message =
      this.#missingFiles > 0
        ? `${this.#missingFiles} of ${this.#files} files are missing on the server`
        : `${showCount(different, 'file differs', 'files differ')} after the copy, which can happen if builds are still deploying to the source server`
    const next = this.#missing.length === 0 ? REPEAT : `${REPEAT}\n  ${ACCEPT}`
    return err({ kind: 'refused', message, lines, next, data })
  }

  /** This import as it is typed. */
  #command(): string {
    const { repository } = this.#session
    return `aether import ${shellWord(this.#from)}${repository === undefined ? '' : ` --repository ${shellWord(repository)}`}`
  }

  #miss(place: string, { missing: why, next }: Extract<Taken, { missing: string }>): void {
    if (this.#isAccepted(place)) {
      this.#acceptedFiles += 1
      return
    }
    this.#missingFiles += 1
    if (next !== undefined) {
      const group = this.#groups.get(why) ?? { files: 0, next }
      group.files += 1
      this.#groups.set(why, group)
      return
    }
    this.#progress.clear()
    this.#session.environment.stderr.write(`${leftoverLine(place, why)}\n`)
    if (this.#missing.length < LISTED_MAX) this.#missing.push({ file: place, why })
  }

  #lines(newText: string): string[] {
    const { kind, others = [] } = this.#source
    const rows = [...this.#counts].map(([name, { files, newFiles, bytes }]) => [
      name,
      showCount(files, 'file'),
      `${newFiles} ${newText}`,
      `${megabytes(bytes)} MB`,
    ])
    const overwrite = `  To import all of them anyway: ${this.#command()} --overwrite`
    const groups = [...this.#groups].flatMap(([why, { files, next }]) => [
      `${showCount(files, 'file')} cannot be imported: ${why}`,
      `  ${next}`,
    ])
    return [
      `${this.#from} contains ${kind}.`,
      ...table(rows.toSorted()).map((row) => `  ${row}`),
      ...(others.length === 0 ? [] : [`Ignored (not repositories): ${others.join(', ')}`]),
      ...[...this.#skipped].map(
        ([why, files]) => `${showCount(files, 'file is', 'files are')} skipped: ${why}`,
      ),
      ...(LOCAL_CHANGES.some((why) => this.#skipped.has(why)) ? [overwrite] : []),
      ...(this.#acceptedFiles === 0
        ? []
        : [
            `${showCount(this.#acceptedFiles, 'file is', 'files are')} skipped because of --accept-leftovers.`,
          ]),
      ...groups,
      ...this.#warnings.map((text) => `Warning: ${text}`),
    ].map(plain)
  }
}

/** As many names as one reads; the JSON document has all. */
const NAMES_MAX = 10

function some(names: readonly string[], count = names.length): readonly string[] {
  return [
    ...names.slice(0, NAMES_MAX).map((name) => `  ${name}`),
    ...(count > NAMES_MAX ? [`  and ${count - NAMES_MAX} more`] : []),
  ]
}

function comparisonOf(compared: Compared | undefined): readonly string[] {
  if (compared === undefined) return []
  const { files, differentFiles, different, excusedFiles, extraFiles, extra } = compared
  const but =
    excusedFiles === 0
      ? ''
      : `, except ${excusedFiles} that were skipped or listed in --accept-leftovers`
  const outcome = differentFiles === 0 ? `all are present${but}.` : `${differentFiles} differ.`
  const onlyHere = `Warning: ${showCount(extraFiles, 'file exists', 'files exist')} only on this server, and may have been deleted from the source:`
  return [
    `Compared the paths and checksums of ${showCount(files, 'file')}: ${outcome}`,
    ...some(
      different.map(({ file, why }) => `${file}: ${why}`),
      differentFiles,
    ),
    ...(extraFiles === 0 ? [] : [onlyHere, ...some(extra, extraFiles)]),
  ]
}

function warningsOf(hidden: Hidden, command: string, { asCached }: ImportFlags): readonly string[] {
  const byUpstream = Map.groupBy(hidden.artifacts, ({ repository }) => repository)
  const lines = [...byUpstream].flatMap(([name, artifacts]) => [
    `Warning: the upstream of ${name} has these artifacts too. Importing an artifact into a hosted repository claims it, so builds cannot download its other versions from the upstream:`,
    ...some(artifacts.map(({ artifact }) => artifact)),
  ])
  if (asCached && lines.length > 0)
    lines.push(
      '--as-cached could not cache all files of these artifacts, ' +
        'because the upstream lacks some files or has different content for them.',
    )
  const { repositories, groups } = hidden.unchecked
  if (groups.length > 0) {
    const doubt = asCached
      ? `Warning: ${repositories.join(' and ')} could not be queried.`
      : 'Upstreams were not checked for the groupIds below.'
    lines.push(
      `${doubt} Artifacts with these groupIds may also exist upstream. After the import, builds cannot download the upstream versions of an imported artifact:`,
      ...some(groups),
    )
  }
  if (lines.length === 0 || (asCached && groups.length === 0)) return lines
  return [
    ...lines,
    `To import upstream artifacts as cached files instead: ${command} --as-cached`,
    ASKS_UPSTREAMS,
  ]
}

const ASKS_UPSTREAMS =
  '--as-cached sends the name of every artifact to the upstreams. To keep your own names private, first add your own groupIds to the private_groups setting.'

const ACCEPT =
  'To skip files, copy their lines from this report into a file, and add --accept-leftovers <file>'

const REPEAT = 'Fix the errors and run the command again. It resumes where it stopped.'
