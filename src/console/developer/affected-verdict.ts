import type { Affected } from '../../api-types/contents.ts'
import { showCount } from '../../base/text.ts'
import { formatGa } from '../../maven/model/coordinates.ts'

type Uses = Pick<Affected, 'running' | 'hosted' | 'suspects'> & {
  /** Whether further pages of hosted artifacts exist. */
  readonly hasMore: boolean
}

/** Says in a sentence or two how many applications and artifacts use a library at run time. */
export function describeUses({ running, hosted, suspects = [], hasMore }: Uses): string {
  const applications = new Set(running.map(({ blueprint }) => blueprint)).size
  const artifacts = new Set(hosted.map(formatGa)).size
  const counts = [
    applications > 0 && showCount(applications, 'running application'),
    (artifacts > 0 || hasMore) &&
      `${hasMore ? 'at least ' : ''}${showCount(artifacts, 'hosted artifact')}`,
  ].filter(Boolean)
  const verdict =
    counts.length === 0
      ? 'No running application or hosted artifact is known to include it.'
      : `Found in ${counts.join(' and ')}.`
  return suspects.length === 0 ? verdict : `${verdict} Some unidentified classes may belong to it.`
}
