import { useState } from 'preact/hooks'
import type { BlueprintStatus, getBlueprintHistory } from '../../../api-types/blueprints.ts'
import { type ApiResponse, call } from '../../api/client.ts'
import { type LoadOptions, useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { CodeBlock } from '../../components/code.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Badge, Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { REGULARLY } from '../refresh.ts'
import { FailureNotice } from './failure-notice.tsx'
import { RollBackButton, showSlice } from './rollout-buttons.tsx'

type Revisions = ApiResponse<typeof getBlueprintHistory>
type Version = Revisions['versions'][number]

export function loadHistory(name: string, signal: AbortSignal): Promise<Revisions> {
  return call<typeof getBlueprintHistory>('GET', '/blueprints/{name}/history', {
    params: { name },
    signal,
  })
}

/** Loads the history of `status`, if there is one, and again whenever it may have changed. */
export function useHistory(status: BlueprintStatus | undefined, options?: LoadOptions) {
  return useLoad(
    async (signal) => status && loadHistory(status.name, signal),
    [status?.name, status?.revision, status?.canary?.revision, status?.state],
    { keepsPrevious: true, ...options },
  )
}

/**
 * Finds the history entry of the running version. A version that was restored after a failure has a
 * new revision number without an entry, so it is matched by its apply time.
 */
export function findCurrentVersion(versions: readonly Version[], status: BlueprintStatus) {
  const exact = versions.find(({ revision }) => revision === status.revision)
  return exact ?? versions.findLast(({ appliedMs }) => appliedMs === status.appliedMs)
}

type HistoryProps = { readonly status: BlueprintStatus; readonly onChange: () => void }

export function History({ status, onChange }: HistoryProps) {
  const { name, canary } = status
  const history = useHistory(status, REGULARLY)
  const currentRevision = findCurrentVersion(history.value?.versions ?? [], status)?.revision
  const [openVersion, setOpenVersion] = useState<Version>()
  const canRollBackTo = ({ revision, hasFailed, isEndedCanary }: Version) =>
    revision < status.revision && revision !== currentRevision && !hasFailed && !isEndedCanary
  const columns: readonly Column<Version>[] = [
    {
      title: 'Revision',
      cell: ({ revision, hasFailed, isEndedCanary }) => (
        <div class="row">
          {revision}
          {revision === currentRevision && <Badge tone="good">current</Badge>}
          {revision === canary?.revision && <Badge tone="info">canary</Badge>}
          {hasFailed && <Badge tone="bad">failed</Badge>}
          {isEndedCanary && <Badge>ended canary</Badge>}
        </div>
      ),
    },
    {
      title: 'Slices',
      cell: ({ slices, failure }) => (
        <div class="breakable">
          {slices.map((slice) => (
            <div key={slice.name}>{showSlice(slice)}</div>
          ))}
          {failure && <div class="faint small">{failure.reason}</div>}
        </div>
      ),
    },
    { title: 'Applied', isOptional: true, cell: ({ appliedMs }) => <Time ms={appliedMs} /> },
    { title: 'By', isOptional: true, cell: ({ by }) => by },
    {
      title: 'Actions',
      kind: 'actions',
      cell: (version) => (
        <>
          {canRollBackTo(version) && (
            <RollBackButton name={name} revision={version.revision} onChange={onChange} />
          )}
          <Button
            kind="quiet"
            label={`Show revision ${version.revision}`}
            onClick={() => setOpenVersion(version)}
          >
            Show
          </Button>
        </>
      ),
    },
  ]
  return (
    <>
      <Card>
        <Loaded from={history}>
          {(loaded) => (
            <Table
              label="Revisions"
              columns={columns}
              rows={loaded?.versions.toReversed() ?? []}
              keyOf={(version) => `${version.revision}`}
            />
          )}
        </Loaded>
      </Card>
      {openVersion && (
        <Dialog
          title={`Revision ${openVersion.revision} of ${name}`}
          isWide
          onClose={() => setOpenVersion(undefined)}
        >
          <div class="stack">
            {openVersion.failure && <FailureNotice failure={openVersion.failure} />}
            <CodeBlock text={openVersion.text} label="the blueprint" />
          </div>
        </Dialog>
      )}
    </>
  )
}
