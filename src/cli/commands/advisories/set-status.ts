import type { SetStatus } from '../../../api-types/advisories.ts'
import { NO_ADVISORIES, staleness } from '../../../api-types/advisories-text.ts'
import { roughDuration } from '../../../base/duration.ts'
import { showCount } from '../../../base/text.ts'
import { plain } from '../../../client/plain.ts'

/** The line below every answer that depends on advisories: how many, and how old. */
export function describeSet(status: SetStatus | undefined, nowMs: number): string {
  if (status === undefined) return NO_ADVISORIES
  const { records, source, checkedMs, newestMs } = status
  const count = showCount(records, 'advisory', 'advisories')
  const newest = new Date(newestMs).toISOString().slice(0, 10)
  const since = roughDuration(nowMs - checkedMs)
  const age = `${count} from ${source}, last checked ${since} ago; the latest advisory is dated ${newest}.`
  return [age, staleness(status, nowMs) ?? []].flat().map(plain).join('\n')
}
