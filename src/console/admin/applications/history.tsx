import { useState } from 'preact/hooks'
import type { BlueprintStatus, getBlueprintHistory } from '../../../api-types/blueprints.ts'
import { type ApiResponse, call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { CodeBlock } from '../../components/code.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Badge, Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { RollBackButton } from './rollout-buttons.tsx'

type Version = ApiResponse<typeof getBlueprintHistory>['versions'][number]

/** Loads the retained revisions, newest first. */
export async function loadHistory(name: string, signal: AbortSignal): Promise<Version[]> {
  const { versions } = await call<typeof getBlueprintHistory>('GET', '/blueprints/{name}/history', {
    params: { name },
    signal,
  })
  return versions.toSorted((a, b) => b.revision - a.revision)
}

/**
 * Finds the history entry of the running version. A version that was restored after a failure has a
 * new revision number without an entry, so it is matched by its apply time.
 */
export function findCurrentVersion(versions: readonly Version[], status: BlueprintStatus) {
  const exact = versions.find(({ revision }) => revision === status.revision)
  return exact ?? versions.find(({ appliedMs }) => appliedMs === status.appliedMs)
}

type HistoryProps = { readonly status: BlueprintStatus; readonly onChange: () => void }

export function History({ status, onChange }: HistoryProps) {
  const { name, canary, state } = status
  const history = useLoad(
    (signal) => loadHistory(name, signal),
    [name, status.revision, canary?.revision, state],
    { keepsPrevious: true },
  )
  const currentRevision = findCurrentVersion(history.value ?? [], status)?.revision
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
      cell: ({ slices }) =>
        slices.map((slice) => (
          <div key={slice.name} class="breakable">
            {slice.instances} × {slice.artifact}
          </div>
        )),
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
          {(versions) => (
            <Table
              label="Revisions"
              columns={columns}
              rows={versions}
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
          <CodeBlock text={openVersion.text} label="the blueprint" />
        </Dialog>
      )}
    </>
  )
}
