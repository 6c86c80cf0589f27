import { useState } from 'preact/hooks'
import type { Dismissal } from '../../../api-types/advisories.ts'
import { abbreviateList, describeHosted } from '../../../api-types/advisories-text.ts'
import type { listDismissals, undismissFinding } from '../../../api-types/advisory-methods.ts'
import type { ListedLibrary, listFindings } from '../../../api-types/findings.ts'
import { librariesIn } from '../../../api-types/upgrades-text.ts'
import { ConfirmButton } from '../../admin/components/confirm-button.tsx'
import { problemOf } from '../../api/api-error.ts'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { showDateTime, showNumber } from '../../format.ts'
import type { PageProps } from '../../page-route.ts'
import { AdvisoryLink } from './columns.tsx'
import { Exemptions } from './exemptions.tsx'
import { Gaps } from './gaps.tsx'
import { Advisories, describeVulnerable, LIBRARY_COLUMNS } from './library-columns.tsx'
import { LoadAdvisoriesButton } from './load-button.tsx'
import { CheckCaveats, NoAdvisories } from './set-status.tsx'

/** Maximum number of findings requested, most severe first. Nobody would read a longer list. */
const FINDINGS_MAX = 2_000

const OTHER_TABS = new Map([
  ['gaps', Gaps],
  ['dismissed', Dismissals],
  ['exempt', Exemptions],
])

export function FindingsPage({ params: { tab } }: PageProps<'tab'>) {
  const [loadCount, setLoadCount] = useState(0)
  const Content = OTHER_TABS.get(tab)
  return (
    <Page
      title="Findings"
      description="Vulnerable libraries, and the lowest version that fixes each."
      actions={<LoadAdvisoriesButton onLoaded={() => setLoadCount(loadCount + 1)} />}
    >
      {Content ? (
        <Content />
      ) : (
        <Findings key={loadCount} scope={tab === 'running' || tab === 'all' ? tab : 'open'} />
      )}
    </Page>
  )
}

const SCOPE_NAMES = {
  open: 'running applications and latest releases',
  running: 'running applications',
  all: 'running applications and all hosted versions',
}

type Scope = keyof typeof SCOPE_NAMES

/** Lists the findings, and returns them with the scope that the server applied. */
async function loadFindings(scope: Scope, signal: AbortSignal) {
  const list = async (scope: Scope) => {
    const filters = { running: scope === 'running', latest: scope === 'open' || undefined }
    const input = { ...filters, limit: FINDINGS_MAX }
    return { scope, ...(await callRepository<typeof listFindings>('findings', input, signal)) }
  }
  return list(scope).catch((cause) => {
    // `artifact-repo` up to 0.7.0 rejects the filter `latest`.
    if (scope === 'open' && problemOf(cause).status === 400) return list('all')
    throw cause
  })
}

function Findings({ scope: requested }: { readonly scope: Scope }) {
  const loading = useLoad((signal) => loadFindings(requested, signal), [requested])
  return (
    <Loaded from={loading}>
      {({ scope, doubts, advisories, ...listing }) => {
        if (advisories === undefined) return <NoAdvisories />
        const { libraries, total } = librariesIn(listing)
        return (
          <>
            <div>
              <p class="verdict">
                {describeVulnerable(total)} in {SCOPE_NAMES[scope]}.
              </p>
              <CheckCaveats status={advisories} doubts={doubts} />
            </div>
            {total > 0 && <Libraries libraries={libraries} total={total} />}
          </>
        )
      }}
    </Loaded>
  )
}

function Libraries({ libraries, total }: ReturnType<typeof librariesIn>) {
  return (
    <>
      <Card>
        <Table
          label="Findings"
          columns={[...LIBRARY_COLUMNS, ADVISORIES_COLUMN, AFFECTED_COLUMN]}
          rows={libraries}
          keyOf={(row) =>
            `${row.upgrades[0]?.component} ${row.advisories[0]?.id} ${row.isProbable}`
          }
          isStacked
        />
      </Card>
      {total > libraries.length && (
        <p>{showNumber(total)} libraries have findings. Only the most severe are shown.</p>
      )}
    </>
  )
}

const ADVISORIES_COLUMN: Column<ListedLibrary> = {
  title: 'Advisories',
  sortBy: ({ advisories }) => advisories.length,
  cell: ({ advisories }) => <Advisories advisories={advisories} />,
}

const AFFECTED_COLUMN: Column<ListedLibrary> = {
  title: 'Affected',
  sortBy: ({ running, totalVersions }) => running.length + totalVersions,
  cell: (library) => (
    <div class="small">
      {library.running.length > 0 && (
        <div>
          <Badge tone="info">running</Badge> {abbreviateList(library.running)}
        </div>
      )}
      {describeHosted(library)}
    </div>
  ),
}

type ListedDismissal = Dismissal & { readonly hasEnded: boolean }

function Dismissals() {
  const mayChange = useSession().may('administer')
  const loading = useLoad(
    (signal) => callRepository<typeof listDismissals>('dismissals', {}, signal),
    [],
  )
  const actions: Column<ListedDismissal> = {
    title: 'Actions',
    kind: 'actions',
    cell: ({ advisory, artifact }) => (
      <ConfirmButton
        verb="Revoke"
        subject={`the dismissal of ${advisory} for ${artifact}`}
        onConfirm={() =>
          callRepository<typeof undismissFinding>('undismiss', { advisory, artifact }).then(
            loading.reload,
          )
        }
      >
        The finding will be reported again immediately. Repositories that block files at this
        severity will deny the download.
      </ConfirmButton>
    ),
  }
  return (
    <Loaded from={loading}>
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

const DISMISSAL_COLUMNS: readonly Column<ListedDismissal>[] = [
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
