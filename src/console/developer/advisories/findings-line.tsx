import { Link } from 'wouter-preact'
import type { summarizeFindings } from '../../../api-types/findings.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Time } from '../../components/time.tsx'
import { SeverityBadge } from './columns.tsx'
import { describeVulnerable } from './library-columns.tsx'
import { describeLimits } from './set-status.tsx'

/** Age from which a summary is shown with its time. The server reuses a slow count. */
const NOTABLE_AGE_MS = 10_000

/** Summarizes the open findings in one line. */
export function FindingsLine() {
  const { value, problem } = useLoad(
    (signal) => callRepository<typeof summarizeFindings>('finding-summary', {}, signal),
    [],
  )
  if (problem !== undefined) return <NotCounted reason="could not be counted." />
  if (value === undefined) return <NotCounted reason="are being counted…" />
  if (value.summary === undefined)
    return <NotCounted reason="are not checked: no advisories are loaded." />
  const { libraries, bySeverity = [], isComplete, countedMs } = value.summary
  return (
    <p>
      <Link href="/findings">{describeVulnerable(libraries)}</Link> in running applications and
      latest releases
      {Date.now() - countedMs > NOTABLE_AGE_MS && (
        <>
          , as of <Time ms={countedMs} />
        </>
      )}
      {bySeverity.length > 0 ? ': ' : '. '}
      {bySeverity.map(({ severity, libraries }) => (
        <span key={severity}>
          <SeverityBadge severity={severity} count={libraries} />{' '}
        </span>
      ))}
      <span class="faint">{describeLimits(isComplete, value.advisories)}</span>
    </p>
  )
}

function NotCounted({ reason }: { readonly reason: string }) {
  return (
    <p class="faint">
      <Link href="/findings">Vulnerabilities</Link> {reason}
    </p>
  )
}
