import { useEffect } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type {
  DownloadShare,
  DownloadSummary,
  summarizeDownloads,
} from '../../api-types/download-summary.ts'
import { formatGa } from '../../maven/model/coordinates.ts'
import { callRepository } from '../api/client.ts'
import { useLoad } from '../api/use-load.ts'
import { DottedName } from '../components/dotted-name.tsx'
import { Card } from '../components/page.tsx'
import { Plot } from '../components/plot.tsx'
import { Time } from '../components/time.tsx'
import { showCount } from '../format.ts'
import { artifactHref } from './links.ts'

/** Interval of the requests to a node that has not counted yet. */
const RETRY_MS = 2_000

/** Shows a month of downloads and the most used libraries, if there were any. */
export function TeamDownloads() {
  const { value, problem, reload } = useLoad(
    (signal) => callRepository<typeof summarizeDownloads>('download-summary', {}, signal),
    [],
  )
  useEffect(() => {
    if (value === undefined || value.summary !== undefined) return undefined
    const timer = setTimeout(reload, RETRY_MS)
    return () => clearTimeout(timer)
  }, [value])
  if (problem !== undefined) {
    return (
      <p class="faint">
        Downloads could not be counted. {problem.detail} {problem.next}
      </p>
    )
  }
  return value?.summary ? <Summary {...value.summary} /> : null
}

function Summary({ days, hosted, proxied, countedMs }: DownloadSummary) {
  const total = [...hosted.daily, ...proxied.daily].reduce((sum, count) => sum + count, 0)
  if (total === 0) return null
  const text = `${showCount(total, 'download')} in ${days.length} days`
  return (
    <div class="split even">
      <Card
        title="Downloads"
        actions={
          <span class="faint">
            {text}, as of <Time ms={countedMs} />
          </span>
        }
      >
        <Plot
          label={`Hosted and proxied downloads by day: ${text}`}
          timesMs={days.map((day) => Date.parse(`${day}T00:00`))}
          series={[
            { label: 'Hosted', values: hosted.daily },
            { label: 'Proxied', values: proxied.daily, color: 'muted' },
          ]}
          isDaily
          heightPx={280}
        />
      </Card>
      <Card title="Most used libraries">
        <MostUsed title="Hosted" share={hosted} />
        <MostUsed title="Proxied" share={proxied} />
      </Card>
    </div>
  )
}

function MostUsed({ title, share }: { readonly title: string; readonly share: DownloadShare }) {
  if (share.mostUsed.length === 0) return null
  return (
    <div>
      <h3 class="faint small">{title}</h3>
      <ol class="pairs" aria-label={`Most used: ${title}`}>
        {share.mostUsed.map((library) => (
          <li key={artifactHref(library)}>
            <Link href={artifactHref(library)} title={formatGa(library)}>
              <DottedName name={library.artifactId} />
            </Link>
            <span class="faint nowrap">{showCount(library.downloads, 'download')}</span>
          </li>
        ))}
      </ol>
    </div>
  )
}
