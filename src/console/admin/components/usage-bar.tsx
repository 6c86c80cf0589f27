import { showBytes } from '../../format.ts'

type UsageProps = {
  readonly usedBytes: number
  readonly bytesMax: number | undefined
  /** The bar keeps its colour, as for a cache. */
  readonly isFullNormal?: boolean
}

/** `3 GB of 50 GB` with a bar that changes its colour near the limit; without a limit, `3 GB`. */
export function UsageBar({ usedBytes, bytesMax, isFullNormal }: UsageProps) {
  if (!bytesMax) return <span class="nowrap">{showBytes(usedBytes)}</span>
  const share = Math.min(1, usedBytes / bytesMax)
  const tone = isFullNormal || share < 0.85 ? 'info' : share < 0.95 ? 'warning' : 'bad'
  return (
    <span class="usage">
      {showBytes(usedBytes)} of {showBytes(bytesMax)}
      <span class={`usage-bar ${tone}`}>
        <span style={{ width: `${share * 100}%` }} />
      </span>
    </span>
  )
}
