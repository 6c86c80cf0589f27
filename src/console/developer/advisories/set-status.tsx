/** Notices about the loaded advisory set, and about what could not be checked against it. */

import { Link, useLocation } from 'wouter-preact'
import type { AdvisorySetStatus } from '../../../api-types/advisories.ts'
import { stalenessWarning } from '../../../api-types/advisories-text.ts'
import { showCount } from '../../../base/text.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import { Caveats } from '../../components/caveats.tsx'
import { Empty } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { Time } from '../../components/time.tsx'

type CaveatProps = {
  /** The advisories that the result is based on, if any. */
  readonly status: AdvisorySetStatus | undefined
  /** Sentences that describe what was not checked. */
  readonly doubts: readonly string[]
  /** A sentence on the intended scope of the check. */
  readonly remark?: string | undefined
}

/** Returns the reasons why a check may have missed findings, or an empty string. */
export function describeLimits(isComplete: boolean, status: AdvisorySetStatus | undefined): string {
  const isStale = status !== undefined && stalenessWarning(status, Date.now()) !== undefined
  const sentences = [
    !isComplete && 'Not everything was checked.',
    isStale && 'The advisories may be out of date.',
  ]
  return sentences.filter(Boolean).join(' ')
}

/** Shows in one line what a check is based on, and whether it may have missed findings. */
export function CheckCaveats({ status, doubts, remark }: CaveatProps) {
  const summary = describeLimits(doubts.length === 0, status)
  if (status === undefined) return <Caveats summary={summary} notes={doubts} />
  const { records, source, checkedMs, newestMs, attribution } = status
  const newestDate = formatUtcDate(newestMs)
  const age = `The newest advisory is dated ${newestDate}. ${stalenessWarning(status, Date.now()) ?? ''}`
  return (
    <Caveats summary={summary} notes={[...doubts, age, ...attribution]}>
      {remark} {showCount(records, 'advisory', 'advisories')} from {source}, as of{' '}
      <Time ms={checkedMs} />.
    </Caveats>
  )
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
