/**
 * The index of an OSV export: a blob with one line of JSON per advisory, about a tenth of the size
 * of the records. One node builds it during an update, so that every node can load the set quickly.
 */
import { concat, text, utf8 } from '../../../base/bytes.ts'
import type { Digest } from '../../../base/ids.ts'
import type { BlobStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { AdminProgress } from '../../../slice/index.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { forEachPiece } from '../../store/content.ts'
import type { Advisory } from './advisory.ts'
import { AdvisorySet, type IndexedAdvisory } from './advisory-set.ts'
import { attributionOf } from './attribution.ts'
import type { OsvExport } from './osv-export.ts'
import {
  advisoryOf,
  describeSchemaFault,
  parseOsvRecord,
  unreadableSeverityOf,
} from './osv-record.ts'

/**
 * Size limit of an index, thirty times that of OSV's Maven advisories. The check counts each
 * character as one byte.
 */
const INDEX_BYTES_MAX = 96 * 1_024 * 1_024

/**
 * Bytes of records that are indexed between two yields to the event loop. A batch takes a few
 * milliseconds.
 */
const BUILD_BATCH_BYTES = 64 * 1_024

/** Bytes of the index that are loaded between two yields to the event loop. */
const LOAD_BATCH_BYTES = 256 * 1_024

/** Limits on the reported problems, which are meant to be read. */
const PROBLEMS_MAX = 20
const PROBLEM_LENGTH_MAX = 300

const LINE_FEED = 0x0a

export type BuiltIndex = {
  /** The content of the index blob. */
  readonly blocks: readonly Uint8Array[]
  /** Number of advisories that are not withdrawn. */
  readonly records: number
  /** Number of files that are too large, are not JSON, or do not follow the OSV schema. */
  readonly unreadable: number
  readonly problems: readonly string[]
  readonly newestMs: number
  readonly attribution: readonly string[]
}

export type IndexRun = {
  readonly signal?: AbortSignal | undefined
  readonly progress?: ((event: AdminProgress) => void) | undefined
  readonly sleep: (ms: number) => Promise<void>
}

export async function buildIndex(
  archive: OsvExport,
  { signal, progress, sleep }: IndexRun,
): Promise<Result<BuiltIndex, Refusal>> {
  const entries = await archive.entries()
  if (!entries.ok) return entries
  const blocks: Uint8Array[] = []
  const total = entries.value.length
  const tally: Tally = {
    records: 0,
    unreadable: 0,
    problems: [],
    newestMs: 0,
    attribution: new Set(),
  }
  let batch = { lines: '', readBytes: 0 }
  let indexLength = 0
  for (const [done, [file, entry]] of entries.value.entries()) {
    const json = await archive.json(entry)
    if (!json.ok) return json
    const advisory = parseAndCount(json.value, file, tally)
    if (advisory !== undefined) {
      batch.lines += `${JSON.stringify({ ...advisory, entry } satisfies IndexedAdvisory)}\n`
    }
    batch.readBytes += entry.sizeBytes
    const isLast = done === total - 1
    if (batch.readBytes < BUILD_BATCH_BYTES && !isLast) continue

    blocks.push(utf8(batch.lines))
    indexLength += batch.lines.length
    batch = { lines: '', readBytes: 0 }
    if (indexLength > INDEX_BYTES_MAX) {
      return err(refusal('invalid', 'The advisories in the OSV export are too large to index.'))
    }
    if (signal?.aborted) return err(refusal('unavailable', 'The update was interrupted.'))
    progress?.({ message: 'reading advisories', done, total })
    await sleep(0)
  }
  return ok({ blocks, ...tally, attribution: [...tally.attribution].sort() })
}

type Tally = {
  records: number
  unreadable: number
  readonly problems: string[]
  newestMs: number
  readonly attribution: Set<string>
}

/** Adds a record to the tally, and returns its advisory if it is valid and concerns Maven. */
function parseAndCount(json: unknown, file: string, tally: Tally): Advisory | undefined {
  const report = (problem: string) => {
    if (tally.problems.length === PROBLEMS_MAX) return
    tally.problems.push(`${file} ${problem}`.slice(0, PROBLEM_LENGTH_MAX).toWellFormed())
  }
  const record = parseOsvRecord(json)
  if (record === undefined) {
    tally.unreadable++
    const fault = json === undefined ? 'it is not JSON, or too large' : describeSchemaFault(json)
    report(`was skipped: ${fault}`)
    return undefined
  }
  const advisory = advisoryOf(record)
  if (advisory === undefined) return undefined
  if (!advisory.isWithdrawn) tally.records++
  const severity = advisory.isWithdrawn ? undefined : unreadableSeverityOf(record)
  if (severity !== undefined) {
    report(`counts as ${advisory.severity}: cannot read the severity ${JSON.stringify(severity)}`)
  }
  tally.newestMs = Math.max(tally.newestMs, Date.parse(record.modified) || 0)
  tally.attribution.add(attributionOf(advisory.id))
  return advisory
}

export async function loadIndex(
  blobs: BlobStore,
  digest: Digest,
  sleep: (ms: number) => Promise<void>,
): Promise<Result<AdvisorySet, Refusal>> {
  const set = new AdvisorySet()
  let partialLine: Uint8Array = new Uint8Array()
  const read = await forEachPiece(blobs, { kind: 'blob', digest }, async (piece) => {
    for (let at = 0; at < piece.length; at += LOAD_BATCH_BYTES) {
      const bytes = concat([partialLine, piece.subarray(at, at + LOAD_BATCH_BYTES)])
      const end = bytes.lastIndexOf(LINE_FEED) + 1
      for (const line of text(bytes.subarray(0, end)).split('\n')) {
        if (line !== '') set.add(JSON.parse(line))
      }
      partialLine = bytes.slice(end)
      await sleep(0)
    }
  })
  return read.ok ? ok(set) : read
}
