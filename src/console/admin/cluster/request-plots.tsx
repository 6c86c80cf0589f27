import type { getRequestHistory, RequestHistories } from '../../../api-types/request-history.ts'
import { call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { Plot, type Series } from '../../components/plot.tsx'
import { showDuration, showNumber } from '../../format.ts'
import { compareNames } from '../compare-names.ts'
import { SilentNodes } from '../components/silent-nodes.tsx'
import { REGULARLY } from '../refresh.ts'
import { type Measure, timesOf, valuesOf } from './request-series.ts'

/** Plots the requests of the last hour, with one line per node. */
export function RequestPlots() {
  const history = useLoad(
    (signal) => call<typeof getRequestHistory>('GET', '/cluster/requests', { signal }),
    [],
    REGULARLY,
  )
  return <Loaded from={history}>{(histories) => <Plots histories={histories} />}</Loaded>
}

function Plots({ histories }: { readonly histories: RequestHistories }) {
  const timesMs = timesOf(histories)
  const nodes = histories.nodes.toSorted((a, b) => compareNames(a.node, b.node))
  const byNode = (measure: Measure): Series[] =>
    nodes.map((history) => ({ label: history.node, values: valuesOf(histories, history, measure) }))
  const plots = [
    { title: 'Requests per second', series: byNode('requests'), show: showRate },
    { title: 'Errors (5xx) per second', series: byNode('errors'), show: showRate },
    { title: 'Latency, 95th percentile', series: byNode('p95Ms'), show: showDuration },
  ]
  return (
    <>
      <div class="columns">
        {plots.map(({ title, series, show }) => (
          <Card key={title} title={title}>
            <Plot label={`${title}, by node`} timesMs={timesMs} series={series} show={show} />
          </Card>
        ))}
      </div>
      <SilentNodes nodes={histories.silent} />
    </>
  )
}

/** The lowest rate that is shown without decimals. */
const ROUNDED_RATE_MIN = 10

function showRate(perSecond: number): string {
  return showNumber(perSecond < ROUNDED_RATE_MIN ? perSecond : Math.round(perSecond))
}
