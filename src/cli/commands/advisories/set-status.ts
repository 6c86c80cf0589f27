import type { AdvisorySetStatus } from '../../../api-types/advisories.ts'
import { NO_ADVISORIES, stalenessWarning } from '../../../api-types/advisories-text.ts'
import { roughDuration } from '../../../base/duration.ts'
import { showCount } from '../../../base/text.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import { plain } from '../../../client/plain.ts'

/**
 * Describes the number and age of the loaded advisories. Printed below all output that depends on
 * them.
 */
export function describeSet(status: AdvisorySetStatus | undefined, nowMs: number): string {
  if (status === undefined) return NO_ADVISORIES
  const { records, source, checkedMs, newestMs } = status
  const count = showCount(records, 'advisory', 'advisories')
  const newest = formatUtcDate(newestMs)
  const since = roughDuration(nowMs - checkedMs)
  const summary = `${count} from ${source}, last checked ${since} ago; the latest advisory is dated ${newest}.`
  const warning = stalenessWarning(status, nowMs)
  const lines = warning === undefined ? [summary] : [summary, warning]
  return lines.map(plain).join('\n')
}
