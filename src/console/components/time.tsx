import { showDateTime, showRelativeTime } from '../format.ts'

/**
 * Shows a relative time such as `5 min ago`, with the exact time as a tooltip. Shows a dash if the
 * time is unknown.
 */
export function Time({ ms }: { readonly ms: number | undefined }) {
  if (ms === undefined) return <span class="faint">–</span>
  return (
    <time dateTime={new Date(ms).toISOString()} title={showDateTime(ms)}>
      {showRelativeTime(ms, Date.now())}
    </time>
  )
}
