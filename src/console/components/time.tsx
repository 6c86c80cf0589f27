import { showDateTime, showRelativeTime } from '../format.ts'

/** `5 min ago`, with the exact time as its tooltip; a dash when it is unknown. */
export function Time({ ms }: { readonly ms: number | undefined }) {
  if (ms === undefined) return <span class="faint">–</span>
  return (
    <time dateTime={new Date(ms).toISOString()} title={showDateTime(ms)}>
      {showRelativeTime(ms, Date.now())}
    </time>
  )
}
