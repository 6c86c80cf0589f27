import type { getUsage } from '../../../api-types/lifecycle.ts'
import { DAY_MS } from '../../../base/duration.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { Plot } from '../../components/plot.tsx'
import { showCount } from '../../format.ts'

const DAYS_SHOWN = 30

/** Plots the daily downloads of `group:artifact` or `group:artifact:version`. */
export function Downloads({ artifact }: { readonly artifact: string }) {
  const usage = useLoad(
    async (signal) => {
      const { days } = await callRepository<typeof getUsage>('usage', { artifact }, signal)
      // Fall back to POM downloads, since the POM is the only file of some artifacts.
      const hasFileDownloads = days.some(({ downloads }) => downloads > 0)
      const counts = new Map(
        days.map((usageDay) => [
          usageDay.day,
          hasFileDownloads ? usageDay.downloads : usageDay.pomDownloads,
        ]),
      )
      const dates = lastDays()
      return {
        label: hasFileDownloads ? 'Downloads' : 'POM downloads',
        // Use local midnight, so that each day keeps its date in every time zone.
        timesMs: dates.map((day) => Date.parse(`${day}T00:00`)),
        values: dates.map((day) => counts.get(day) ?? 0),
      }
    },
    [artifact],
  )
  const total = usage.value?.values.reduce((sum, count) => sum + count, 0) ?? 0
  const summary = `${showCount(total, 'download')} in ${DAYS_SHOWN} days`
  if (usage.isPending) return null
  if (usage.value !== undefined && total === 0) {
    return <p class="faint small">No downloads in the last {DAYS_SHOWN} days.</p>
  }
  return (
    <Card title="Downloads" actions={total > 0 && <span class="faint">{summary}</span>}>
      <Loaded from={usage}>
        {({ label, timesMs, values }) => (
          <Plot
            label={`${label} by day: ${summary}`}
            timesMs={timesMs}
            series={[{ label, values }]}
            isDaily
            heightPx={120}
          />
        )}
      </Loaded>
    </Card>
  )
}

/**
 * Returns the dates of the last `DAYS_SHOWN` days, such as `2026-03-01`, ending with today. They
 * are in UTC, like the node's download counts.
 */
function lastDays(): string[] {
  const firstMs = Date.now() - (DAYS_SHOWN - 1) * DAY_MS
  return Array.from({ length: DAYS_SHOWN }, (_, index) => formatUtcDate(firstMs + index * DAY_MS))
}
