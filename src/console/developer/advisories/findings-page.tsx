import { useState } from 'preact/hooks'
import type { Dismissal } from '../../../api-types/advisories.ts'
import { describeHosted, firstOf } from '../../../api-types/advisories-text.ts'
import type { listDismissals, undismissFinding } from '../../../api-types/advisory-methods.ts'
import type { ListedFinding, listFindings } from '../../../api-types/findings.ts'
import { ConfirmButton } from '../../admin/components/confirm-button.tsx'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { TabLinks } from '../../components/tabs.tsx'
import { showDateTime, showNumber } from '../../format.ts'
import type { PageProps } from '../../page-route.ts'
import { AdvisoryLink, FINDING_COLUMNS, keyOfFinding } from './columns.tsx'
import { Exemptions } from './exemptions.tsx'
import { Gaps } from './gaps.tsx'
import { LoadAdvisoriesButton } from './load-button.tsx'
import { Doubts, NoAdvisories, SetAge } from './set-status.tsx'

/** The worst of them. More would not be read. */
const FINDINGS_MAX = 2_000

const TABS = [
  { id: '', label: 'All' },
  { id: 'running', label: 'Running' },
  { id: 'gaps', label: 'Gaps' },
  { id: 'dismissed', label: 'Dismissed' },
  { id: 'exempt', label: 'Exempt' },
]

export function FindingsPage({ params: { tab } }: PageProps<'tab'>) {
  const [loads, setLoads] = useState(0)
  const current = TABS.find(({ id }) => id === tab)?.id ?? ''
  const tabs = TABS.map(({ id, label }) => {
    return { label, href: id === '' ? '/findings' : `/findings/${id}`, isCurrent: id === current }
  })
  return (
    <Page
      title="Findings"
      description="Known vulnerabilities in running and hosted artifacts, most severe first."
      actions={<LoadAdvisoriesButton onLoaded={() => setLoads(loads + 1)} />}
    >
      <TabLinks label="Findings" tabs={tabs} />
      {(current === '' || current === 'running') && (
        <Findings key={loads} running={current === 'running'} />
      )}
      {current === 'gaps' && <Gaps />}
      {current === 'dismissed' && <Dismissals />}
      {current === 'exempt' && <Exemptions />}
    </Page>
  )
}

function Findings({ running }: { readonly running: boolean }) {
  const listed = useLoad(
    (signal) =>
      callRepository<typeof listFindings>('findings', { running, limit: FINDINGS_MAX }, signal),
    [running],
  )
  return (
    <Loaded from={listed}>
      {({ findings, total, doubts, advisories }) =>
        advisories === undefined ? (
          <NoAdvisories />
        ) : (
          <>
            <SetAge status={advisories} />
            <Doubts doubts={doubts} />
            <Card>
              <Table
                label="Findings"
                columns={[...FINDING_COLUMNS, RUNNING, ...(running ? [] : [HOSTED])]}
                rows={findings}
                keyOf={keyOfFinding}
                empty={
                  <Empty title="No open findings in the components that could be identified" />
                }
                isStacked
              />
            </Card>
            {total > findings.length && (
              <p>There are {showNumber(total)} findings. Only the most severe are shown.</p>
            )}
            <p class="faint small anywhere">{advisories.attribution.join(' ')}</p>
          </>
        )
      }
    </Loaded>
  )
}

const RUNNING: Column<ListedFinding> = {
  title: 'Running',
  sortBy: ({ running }) => running.length,
  cell: ({ running }) => firstOf(running),
}

const HOSTED: Column<ListedFinding> = {
  title: 'Hosted',
  sortBy: ({ totalVersions }) => totalVersions,
  cell: (finding) => <span class="small anywhere">{describeHosted(finding)}</span>,
}

type Listed = Dismissal & { readonly hasEnded: boolean }

function Dismissals() {
  const mayChange = useSession().may('administer')
  const listed = useLoad(
    (signal) => callRepository<typeof listDismissals>('dismissals', {}, signal),
    [],
  )
  const actions: Column<Listed> = {
    title: 'Actions',
    kind: 'actions',
    cell: ({ advisory, artifact }) => (
      <ConfirmButton
        verb="Revoke"
        subject={`the dismissal of ${advisory} for ${artifact}`}
        onConfirm={() =>
          callRepository<typeof undismissFinding>('undismiss', { advisory, artifact }).then(
            listed.reload,
          )
        }
      >
        The finding will be reported again immediately. Repositories that block files at this
        severity will deny the download.
      </ConfirmButton>
    ),
  }
  return (
    <Loaded from={listed}>
      {({ dismissals }) => (
        <Card>
          <Table
            label="Dismissals"
            columns={mayChange ? [...DISMISSAL_COLUMNS, actions] : DISMISSAL_COLUMNS}
            rows={dismissals.toReversed()}
            keyOf={({ advisory, artifact }) => `${advisory} ${artifact}`}
            empty={
              <Empty title="Nothing is dismissed">
                An administrator can dismiss a finding on the artifact's page.
              </Empty>
            }
            isStacked
          />
        </Card>
      )}
    </Loaded>
  )
}

const DISMISSAL_COLUMNS: readonly Column<Listed>[] = [
  { title: 'Advisory', cell: ({ advisory }) => <AdvisoryLink name={advisory} /> },
  { title: 'For', cell: ({ artifact }) => <code class="anywhere">{artifact}</code> },
  { title: 'Reason', cell: ({ reason }) => <span class="anywhere">{reason}</span> },
  { title: 'By', cell: ({ by }) => by },
  {
    title: 'Until',
    sortBy: ({ untilMs }) => untilMs,
    cell: ({ untilMs, hasEnded }) => (
      <span>
        {showDateTime(untilMs)} {hasEnded && <Badge>expired</Badge>}
      </span>
    ),
  },
]
