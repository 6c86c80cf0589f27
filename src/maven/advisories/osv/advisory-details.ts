/**
 * Reads an advisory's full text on demand from the stored OSV export. The index does not contain
 * it.
 */
import type { AdvisoryDetails } from '../../../api-types/advisory-methods.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { sortVersions } from '../../model/version.ts'
import { describeInterval, rangeOfInterval, summaryOf } from './advisory.ts'
import type { IndexedAdvisory } from './advisory-set.ts'
import { attributionOf } from './attribution.ts'
import type { OsvExport } from './osv-export.ts'
import { parseOsvRecord } from './osv-record.ts'

const REPLACED = refusal('unavailable', 'The advisory database was just updated. Try again.')

export async function readAdvisoryDetails(
  advisory: IndexedAdvisory,
  archive: OsvExport,
): Promise<Result<AdvisoryDetails, Refusal>> {
  const json = await archive.json(advisory.entry)
  // If the export was replaced, the entry points to invalid data or to another record.
  if (!json.ok) return json.error.kind === 'invalid' ? err(REPLACED) : json
  const record = parseOsvRecord(json.value)
  if (record?.id !== advisory.id) return err(REPLACED)
  return ok({
    ...summaryOf(advisory),
    details: record.details ?? '',
    publishedMs: Date.parse(record.published ?? '') || undefined,
    modifiedMs: Date.parse(record.modified) || undefined,
    scores: (record.severity ?? []).map(({ score }) => score),
    references: (record.references ?? []).map(({ url }) => url).filter(isWebAddress),
    packages: advisory.packages.map(({ name, intervals, versions }) => ({
      name,
      affected: [...intervals.map(describeInterval), ...sortVersions(versions)],
      range: [...intervals.map(rangeOfInterval), ...versions.map((it) => `[${it}]`)].join(),
      fixedIn: sortVersions(intervals.flatMap(({ fixed }) => fixed ?? [])),
    })),
    attribution: attributionOf(advisory.id),
  })
}

function isWebAddress(url: string): boolean {
  return /^https?:\/\/\S+$/i.test(url)
}
