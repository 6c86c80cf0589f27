import { Link, Redirect } from 'wouter-preact'
import type { listBlueprints } from '../../../api-types/blueprints.ts'
import { showHealthy, shownState } from '../../../api-types/blueprints-text.ts'
import { type ApiResponse, call } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { showNumber } from '../../format.ts'
import { href } from '../../location.ts'
import { StateBadge } from '../components/state-badge.tsx'
import { LIVE } from '../refresh.ts'
import { ApplyButton } from './apply-button.tsx'
import { CertificatesCard } from './certificates-card.tsx'
import { RoutesCard } from './routes-card.tsx'
import { SecretsCard } from './secrets-card.tsx'

type Summary = ApiResponse<typeof listBlueprints>['blueprints'][number]

export function ApplicationsPage() {
  const { may, me } = useSession()
  if (may('administer') || me.views !== undefined) return <AllApplications />
  return <Redirect replace href={href`/applications/${me.releases ?? ''}`} />
}

function AllApplications() {
  const isAdministrator = useSession().may('administer')
  const listed = useLoad(
    (signal) => call<typeof listBlueprints>('GET', '/blueprints', { signal }),
    [],
    LIVE,
  )
  return (
    <Page
      title="Applications"
      description="Applications that run on the nodes, as defined by their blueprints."
      actions={isAdministrator && <ApplyButton text="Apply blueprint" />}
    >
      <Loaded from={listed}>
        {({ blueprints }) => (
          <>
            <Card>
              <Table
                label="Applications"
                columns={COLUMNS}
                rows={blueprints}
                keyOf={({ name }) => name}
                empty={
                  isAdministrator ? NO_APPLICATIONS : <p>None of your applications exists yet.</p>
                }
              />
            </Card>
            {isAdministrator && blueprints.length > 0 && <RoutesCard />}
            {isAdministrator && <CertificatesCard hasApplications={blueprints.length > 0} />}
            {isAdministrator && <SecretsCard />}
          </>
        )}
      </Loaded>
    </Page>
  )
}

const NO_APPLICATIONS = (
  <Empty title="No applications yet">
    Apply a blueprint that references a jar in a repository, or run a jar from your machine:{' '}
    <code>aether run app.jar</code>
  </Empty>
)

function sumOverSlices({ slices }: Summary, field: 'requests' | 'failures'): number {
  return slices.reduce((total, slice) => total + slice[field], 0)
}

const COLUMNS: readonly Column<Summary>[] = [
  {
    title: 'Name',
    sortBy: ({ name }) => name,
    cell: ({ name, environment }) => (
      <div class="row">
        <Link href={href`/applications/${name}`}>{name}</Link>
        {environment && <Badge tone="info">{environment}</Badge>}
      </div>
    ),
  },
  {
    title: 'State',
    sortBy: shownState,
    cell: ({ canary, ...summary }) => (
      <div class="row">
        <StateBadge state={shownState(summary)} />
        {canary && <Badge tone="info">canary {canary.percent}%</Badge>}
      </div>
    ),
  },
  {
    title: 'Slices',
    isOptional: true,
    cell: ({ slices }) => slices.map(({ name, artifact }) => <div key={name}>{artifact}</div>),
  },
  {
    title: 'Healthy',
    kind: 'number',
    cell: ({ slices }) => showHealthy(...slices),
  },
  {
    title: 'Requests',
    kind: 'number',
    isOptional: true,
    cell: (summary) => showNumber(sumOverSlices(summary, 'requests')),
  },
  {
    title: 'Failures',
    kind: 'number',
    isOptional: true,
    cell: (summary) => showNumber(sumOverSlices(summary, 'failures')),
  },
  {
    title: 'Revision',
    kind: 'number',
    isOptional: true,
    cell: (row) => row.historyRevision ?? row.revision,
  },
]
