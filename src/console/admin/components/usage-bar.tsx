import { showBytes } from '../../format.ts'

/** Fractions of the limit at which the bar changes colour. */
const WARNING_SHARE = 0.85
const CRITICAL_SHARE = 0.95

type UsageProps = {
  readonly usedBytes: number
  readonly bytesMax: number | undefined
  /** Disables the warning colours, for storage that is expected to fill up, such as a cache. */
  readonly isFullNormal?: boolean
}

/**
 * Shows usage such as `3 GB of 50 GB`, with a bar that changes colour near the limit. Without a
 * limit, it shows only `3 GB`.
 */
export function UsageBar({ usedBytes, bytesMax, isFullNormal }: UsageProps) {
  if (!bytesMax) return <span class="nowrap">{showBytes(usedBytes)}</span>
  const share = Math.min(1, usedBytes / bytesMax)
  const tone = isFullNormal ? 'info' : toneOf(share)
  return (
    <span class="usage">
      {showBytes(usedBytes)} of {showBytes(bytesMax)}
      <span class={`usage-bar ${tone}`}>
        <span style={{ width: `${share * 100}%` }} />
      </span>
    </span>
  )
}

function toneOf(share: number): string {
  if (share < WARNING_SHARE) return 'info'
  return share < CRITICAL_SHARE ? 'warning' : 'bad'
}
