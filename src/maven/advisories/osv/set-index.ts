/**
 * The index of an export: a blob with a line of JSON for each advisory, a tenth of the records'
 * size. One node makes it at an update, so that every node can load a set in a moment.
 */
import { concat, text, utf8 } from '../../../base/bytes.ts'
import type { Digest } from '../../../base/ids.ts'
import type { BlobStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { AdminProgress } from '../../../slice/index.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { eachPiece } from '../../store/content.ts'
import { AdvisorySet, type IndexedAdvisory } from './advisory-set.ts'
import { attributionOf } from './attribution.ts'
import type { OsvExport } from './osv-export.ts'
import { advisoryOf, parseOsvRecord } from './osv-record.ts'

/** Thirty times the index of what OSV has for Maven. */
const INDEX_BYTES_MAX = 96 * 1_024 * 1_024

/** Read within a few milliseconds; then requests have their turn. */
const BYTES_PER_TURN = 64 * 1_024

const LINE_FEED = 0x0a

export type BuiltIndex = {
  /** The blob's bytes. */
  readonly blocks: readonly Uint8Array[]
  /** Those that are not withdrawn. */
  readonly records: number
  /** Files that do not follow OSV's schema. */
  readonly unreadable: number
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
  const attribution = new Set<string>()
  const total = entries.value.length
  const counts = { records: 0, unreadable: 0, newestMs: 0 }
  let turn = { lines: '', readBytes: 0 }
  let indexBytes = 0
  for (const [done, entry] of entries.value.entries()) {
    const json = await archive.json(entry)
    if (!json.ok) return json
    const record = parseOsvRecord(json.value)
    const advisory = record && advisoryOf(record)
    if (record === undefined) counts.unreadable++
    if (record !== undefined && advisory !== undefined) {
      if (!advisory.isWithdrawn) counts.records++
      counts.newestMs = Math.max(counts.newestMs, Date.parse(record.modified) || 0)
      attribution.add(attributionOf(advisory.id))
      turn.lines += `${JSON.stringify({ ...advisory, entry } satisfies IndexedAdvisory)}\n`
    }
    turn.readBytes += entry.sizeBytes
    if (turn.readBytes < BYTES_PER_TURN && done + 1 < total) continue

    blocks.push(utf8(turn.lines))
    indexBytes += turn.lines.length
    turn = { lines: '', readBytes: 0 }
    if (indexBytes > INDEX_BYTES_MAX)
      return err(refusal('invalid', 'The advisories in the OSV export are too large to index.'))
    if (signal?.aborted) return err(refusal('unavailable', 'The update was interrupted.'))
    progress?.({ message: 'reading advisories', done, total })
    await sleep(0)
  }
  return ok({ blocks, ...counts, attribution: [...attribution].sort() })
}

export async function loadIndex(
  blobs: BlobStore,
  digest: Digest,
  sleep: (ms: number) => Promise<void>,
): Promise<Result<AdvisorySet, Refusal>> {
  const set = new AdvisorySet()
  let rest: Uint8Array = new Uint8Array()
  const read = await eachPiece(blobs, { kind: 'blob', digest }, async (piece) => {
    for (let at = 0; at < piece.length; at += 4 * BYTES_PER_TURN) {
      const bytes = concat([rest, piece.subarray(at, at + 4 * BYTES_PER_TURN)])
      const end = bytes.lastIndexOf(LINE_FEED) + 1
      for (const line of text(bytes.subarray(0, end)).split('\n')) {
        if (line !== '') set.add(JSON.parse(line))
      }
      rest = bytes.slice(end)
      await sleep(0)
    }
  })
  return read.ok ? ok(set) : read
}
