import type { DiskForecast, getSpace, SpaceReport } from '../../../api-types/space.ts'
import {
  DISK_REMEDY,
  growthNote,
  INDEXING_NOTE,
  isFullSoon,
  SIZES_NOTE,
  showForecast,
} from '../../../api-types/space-text.ts'
import type { getStorageStatus } from '../../../api-types/storage.ts'
import { failuresOf } from '../../../safeguards/doctor/storage.ts'
import { call, callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { Loaded, Notice, ProblemNotice } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { Time } from '../../components/time.tsx'
import { SpacePlots } from './space-plots.tsx'
import { ArtifactTable, ConsumerTable, DiskTable } from './space-tables.tsx'

/** Shows storage usage. The page does not poll, since each request triggers a new measurement. */
export function StoragePage() {
  const space = useLoad((signal) => callRepository<typeof getSpace>('space', {}, signal), [])
  const stores = useLoad(
    (signal) => call<typeof getStorageStatus>('GET', '/storage', { signal }),
    [],
  )
  const reload = () => {
    space.reload()
    stores.reload()
  }
  const { value } = space
  const description = value && (
    <>
      Measured <Time ms={value.measuredMs} />. {growthNote([...value.disks, value.total])}
    </>
  )
  return (
    <Page
      title="Storage"
      description={description}
      actions={<Button onClick={reload}>Measure again</Button>}
    >
      <ProblemNotice problem={stores.problem} />
      {stores.value?.nodes.flatMap(failuresOf).map((failure) => (
        <Notice key={failure} tone="bad">
          {failure}
        </Notice>
      ))}
      <Loaded from={space}>{(report) => <Report report={report} />}</Loaded>
    </Page>
  )
}

function Report({ report }: { readonly report: SpaceReport }) {
  const { disks, unmeasuredNodes, largestArtifacts } = report
  const fillingDisks = disks.filter(isFullSoon)
  const [firstToFill] = fillingDisks.sort((a, b) => (a.fullInMs ?? 0) - (b.fullInMs ?? 0))
  return (
    <>
      {firstToFill !== undefined && (
        <Notice tone={firstToFill.fullInMs === 0 ? 'bad' : 'warning'}>
          <p>
            <strong>{fullDiskWarning(firstToFill)}</strong> {DISK_REMEDY}
          </p>
        </Notice>
      )}
      {report.isIndexing && <Notice>{INDEXING_NOTE}</Notice>}
      <SpacePlots history={report.history} />
      <Card title="What takes the space">
        <ConsumerTable report={report} />
        <p class="faint small">{SIZES_NOTE}</p>
      </Card>
      <Card title="Disks">
        <DiskTable disks={disks} />
        {unmeasuredNodes.length > 0 && (
          <p class="faint small">No current disk report from {unmeasuredNodes.join(', ')}.</p>
        )}
      </Card>
      {largestArtifacts.length > 0 && (
        <Card title="Largest artifacts">
          <ArtifactTable artifacts={largestArtifacts} />
        </Card>
      )}
    </>
  )
}

function fullDiskWarning(disk: DiskForecast): string {
  if (disk.fullInMs === 0) return `The disk of ${disk.node} is full.`
  return `At this rate, the disk of ${disk.node} will be full ${showForecast(disk)}.`
}
