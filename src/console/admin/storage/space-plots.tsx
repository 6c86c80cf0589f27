import type { SpaceKind, SpaceReport } from '../../../api-types/space.ts'
import { KIND_NAMES } from '../../../api-types/space-text.ts'
import { Card } from '../../components/page.tsx'
import { Plot, type Series } from '../../components/plot.tsx'
import { showBytes } from '../../format.ts'
import { compareNames } from '../compare-names.ts'

type History = SpaceReport['history']

/** Plots content size and disk usage over time, once the measurements span `SPAN_MS_MIN`. */
export function SpacePlots({ history }: { readonly history: History }) {
  const spanMs = (history.at(-1)?.timeMs ?? 0) - (history[0]?.timeMs ?? 0)
  if (spanMs < SPAN_MS_MIN) return <p class="faint">Charts appear after an hour of measurements.</p>
  const pointsWithKinds = history.filter(({ bytesByKind }) => bytesByKind !== undefined)
  const plots = [
    { title: 'Content by type', points: pointsWithKinds, series: byKind(pointsWithKinds) },
    { title: 'Used disk space by node', points: history, series: byNode(history) },
  ]
  return (
    <div class="columns">
      {plots.map(({ title, points, series }) => (
        <Card key={title} title={title}>
          <Plot
            label={title}
            timesMs={points.map(({ timeMs }) => timeMs)}
            series={series}
            show={showBytes}
            showsDates
          />
        </Card>
      ))}
    </div>
  )
}

const SPAN_MS_MIN = 3_600_000

function byKind(history: History): Series[] {
  return (Object.keys(KIND_NAMES) as SpaceKind[])
    .map((kind) => ({
      label: KIND_NAMES[kind],
      values: history.map(({ bytesByKind }) => bytesByKind?.[kind] ?? 0),
    }))
    .filter(({ values }) => values.some((bytes) => bytes > 0))
}

function byNode(history: History): Series[] {
  const nodes = new Set(history.flatMap((point) => point.diskUsedBytes.map(({ node }) => node)))
  return [...nodes].sort(compareNames).map((label) => ({
    label,
    values: history.map(({ diskUsedBytes }) => {
      const disk = diskUsedBytes.find(({ node }) => node === label)
      return disk?.bytes ?? null
    }),
  }))
}
