import { useState } from 'preact/hooks'
import { Link, useLocation } from 'wouter-preact'
import type { Dismissal, Severity } from '../../../api-types/advisories.ts'
import { SEVERITIES } from '../../../api-types/advisories-text.ts'
import type { listDismissals, undismissFinding } from '../../../api-types/advisory-methods.ts'
import type { ListedLibrary, listFindings } from '../../../api-types/findings.ts'
import { showCount } from '../../../base/text.ts'
import { ConfirmButton } from '../../admin/components/confirm-button.tsx'
import { type Filter, FilterBar } from '../../admin/components/filter-bar.tsx'
import { callRepository, queryOf } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { showDateTime, showNumber } from '../../format.ts'
import { useQueryParameter } from '../../location.ts'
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

type Selection = {
  readonly severity: Severity | undefined
  readonly application: string | undefined
}

const FILTERS: readonly Filter[] = [
  {
    name: 'severity',
    label: 'Lowest severity',
    options: [{ value: '', label: 'any' }, ...SEVERITIES.map((it) => ({ value: it, label: it }))],
  },
  { name: 'application', label: 'Application', placeholder: 'Blueprint or artifact' },
]

function useSelection(): Selection {
  const [severity] = useQueryParameter('severity')
  const [application] = useQueryParameter('application')
  return {
    severity: SEVERITIES.find((it) => it === severity),
    application: application || undefined,
  }
}

function loadFindings(scope: Scope, selection: Selection, signal: AbortSignal) {
  const filters = { running: scope === 'running', latest: scope === 'open' || undefined }
  const input = { ...filters, ...selection, limit: FINDINGS_MAX }
  return callRepository<typeof listFindings>('findings', input, signal)
}

function Findings({ scope }: { readonly scope: Scope }) {
  const selection = useSelection()
  const { severity, application } = selection
  const loading = useLoad((signal) => loadFindings(scope, selection, signal), [scope, selection])
  const hasNoAdvisories = loading.value !== undefined && loading.value.advisories === undefined
  return (
    <>
      {!hasNoAdvisories && <FilterBar filters={FILTERS} />}
      <Loaded from={loading}>
        {({ doubts, advisories, libraries = [], totalLibraries: total = 0 }) => {
          if (advisories === undefined) return <NoAdvisories />
          return (
            <>
              <div>
                <p class="verdict">
                  {describeVulnerable(total)} in {SCOPE_NAMES[scope]}
                  {application && ` of ${application}`}
                  {severity && `, at severity ${severity} or worse`}.
                </p>
                <CheckCaveats status={advisories} doubts={doubts} />
              </div>
              {total > 0 && <Libraries libraries={libraries} total={total} />}
            </>
          )
        }}
      </Loaded>
    </>
  )
}

type LibrariesProps = { readonly libraries: readonly ListedLibrary[]; readonly total: number }

function Libraries({ libraries, total }: LibrariesProps) {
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
  cell: ({ running, artifacts, totalArtifacts, totalVersions }) => (
    <div class="library-name small">
      {running.length > 0 && (
        <div>
          <Badge tone="info">running</Badge>
          <Applications names={running} />
        </div>
      )}
      <Applications names={artifacts} total={totalArtifacts} />
      {totalVersions > totalArtifacts && (
        <div class="faint">{showCount(totalVersions, 'version')}</div>
      )}
    </div>
  ),
}

const APPLICATIONS_SHOWN = 3

/** Lists `blueprint.slice` or `g:a` names. Each links to the findings of its application. */
function Applications({
  names,
  total = names.length,
}: {
  readonly names: readonly string[]
  readonly total?: number
}) {
  const [path] = useLocation()
  const { severity } = useSelection()
  return (
    <>
      {names.slice(0, APPLICATIONS_SHOWN).map((name) => {
        const [, artifactId] = name.split(':')
        const application = artifactId === undefined ? name.split('.')[0] : name
        return (
          <div key={name}>
            <Link
              href={path + queryOf({ severity, application })}
              title={`Show only ${application}`}
            >
              {artifactId ?? name}
            </Link>
          </div>
        )
      })}
      {total > APPLICATIONS_SHOWN && `and ${showNumber(total - APPLICATIONS_SHOWN)} more`}
    </>
  )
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
