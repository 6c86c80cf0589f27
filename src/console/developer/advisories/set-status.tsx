/** Notices about the loaded advisory set, and about what could not be checked against it. */
import { Link, useLocation } from 'wouter-preact'
import type { AdvisorySetStatus } from '../../../api-types/advisories.ts'
import { stalenessWarning } from '../../../api-types/advisories-text.ts'
import { showCount } from '../../../base/text.ts'
import { Advice } from '../../components/advice.tsx'
import { Empty, Notice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { Time } from '../../components/time.tsx'

export function AdvisorySetAge({ status }: { readonly status: AdvisorySetStatus }) {
  const { records, source, checkedMs, newestMs } = status
  const staleWarning = stalenessWarning(status, Date.now())
  const newestDate = new Date(newestMs).toISOString().slice(0, 'YYYY-MM-DD'.length)
  const age = (
    <>
      {showCount(records, 'advisory', 'advisories')} from {source}, as of <Time ms={checkedMs} />.
      The newest is dated {newestDate}. {staleWarning}
    </>
  )
  if (staleWarning === undefined) return <p class="faint small anywhere">{age}</p>
  return <Notice tone="warning">{age}</Notice>
}

export function NoAdvisories() {
  const [path] = useLocation()
  return (
    <Card>
      <Empty title="No advisories are loaded, so nothing is checked">
        An administrator can load them{' '}
        {path.startsWith('/findings') ? (
          'on this page'
        ) : (
          <Link href="/findings">under Findings</Link>
        )}
        .
      </Empty>
    </Card>
  )
}

/** Shows the reasons why the findings may be incomplete. */
export function Doubts({ doubts }: { readonly doubts: readonly string[] }) {
  if (doubts.length === 0) return null
  return (
    <Notice>
      {doubts.map((doubt) => (
        <Advice key={doubt} text={doubt} />
      ))}
    </Notice>
  )
}
