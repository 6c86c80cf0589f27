import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type { findArtifacts } from '../../api-types/catalog.ts'
import { callRepository } from '../api/client.ts'
import { useSession } from '../api/session.ts'
import { useLoad } from '../api/use-load.ts'
import { CopyButton } from '../components/code.tsx'
import { Empty, Loaded, Notice, ProblemNotice, Spinner } from '../components/feedback.tsx'
import { Card, Page } from '../components/page.tsx'
import { type Column, Table } from '../components/table.tsx'
import { FindingsLine } from './advisories/findings-line.tsx'
import { BuildSetup } from './build-setup.tsx'
import { ExpiringTokens } from './expiring-tokens.tsx'
import { HitList } from './hit-list.tsx'
import { browseHref } from './links.ts'
import { useRepositories, type VisibleRepository } from './repositories.tsx'
import { TeamDownloads } from './team-downloads.tsx'

const RECENT_COUNT = 5
const REFRESH_MS = 10_000

export function Home() {
  const { may, isAnonymous } = useSession()
  // Counts the changes made on this page. Each reloads the admin sections, and the build settings,
  // which need credentials once sign-in is required.
  const [changeCount, setChangeCount] = useState(0)
  const isAdministrator = may('administer')
  const admin = useLoad(
    async (signal) => (isAdministrator ? loadAdminSections(signal) : null),
    [isAdministrator, changeCount],
    { keepsPrevious: true },
  )
  const onChange = () => setChangeCount((count) => count + 1)
  const { pages, overview } = admin.value ?? {}
  const tokens = overview?.facts.tokens
  const isLoadingAdmin = isAdministrator && admin.value === undefined && !admin.problem
  return (
    <Page title="Home">
      <FindingsLine />
      <ExpiringTokens all={tokens?.ok ? tokens.value.expiring : undefined} />
      {isAnonymous && may('delete') && (
        <Notice>
          This server is open to everyone who can reach it. To set it up for a team,{' '}
          <Link href="/sign-in">use the administrator's token</Link> that was printed when the
          server first started.
        </Notice>
      )}
      <TeamDownloads />
      <ProblemNotice problem={admin.problem} onRetry={admin.reload} />
      {pages && overview && <pages.FirstSteps {...overview} onChange={onChange} />}
      <div class="split">
        <div class="stack">
          <RecentlyDeployed />
          {isLoadingAdmin && <Spinner />}
          {pages && overview && <pages.HealthChecks {...overview} onChange={onChange} />}
          <Card title="Use this server in your builds" actions={<Link href="/api">HTTP API</Link>}>
            <BuildSetup key={changeCount} />
          </Card>
        </div>
        <Repositories />
      </div>
    </Page>
  )
}

async function loadAdminSections(signal: AbortSignal) {
  const pages = await import('../admin/pages.ts')
  return { pages, overview: await pages.loadOverview(signal) }
}

function CopyUrl({ name }: { readonly name: string }) {
  return (
    <CopyButton
      text={`${useSession().publicUrl}/repository/${name}`}
      label={`the URL of ${name}`}
    />
  )
}

/** Finds the most recently updated artifacts in hosted repositories. */
function findDeployed(signal: AbortSignal) {
  const input = { q: '', limit: RECENT_COUNT, hostedOnly: true }
  return callRepository<typeof findArtifacts>('find', input, signal)
}

function RecentlyDeployed() {
  const mayDeploy = useSession().maySomewhere('deploy')
  const recent = useLoad(findDeployed, [], { refreshMs: REFRESH_MS })
  const emptyState = mayDeploy ? (
    <Empty title="No artifacts yet">
      Set up a build as shown below and run <code>mvn deploy</code>, or{' '}
      <Link href="/upload">upload a jar</Link>.
    </Empty>
  ) : (
    <Empty title="No artifacts yet">
      Your team's artifacts appear here when they are deployed.
    </Empty>
  )
  return (
    <Card
      title="Recently deployed"
      actions={recent.value?.hasMore && <Link href="/browse">Browse all</Link>}
    >
      <Loaded from={recent}>
        {({ hits }) => (hits.length === 0 ? emptyState : <HitList hits={hits} />)}
      </Loaded>
    </Card>
  )
}

const COLUMNS: readonly Column<VisibleRepository>[] = [
  { title: 'Name', cell: ({ name }) => <Link href={browseHref('', name)}>{name}</Link> },
  { title: 'Type', cell: ({ type }) => <span class="faint">{type}</span> },
  {
    title: 'URL',
    kind: 'actions',
    cell: ({ name }) => <CopyUrl name={name} />,
  },
]

function Repositories() {
  const repositories = useRepositories()
  return (
    <Card title="Repositories">
      <Loaded from={repositories}>
        {(all) => (
          <Table
            label="Repositories"
            columns={COLUMNS}
            // List groups first, since builds resolve from them.
            rows={all.toSorted((a, b) => Number(b.type === 'group') - Number(a.type === 'group'))}
            keyOf={({ name }) => name}
          />
        )}
      </Loaded>
    </Card>
  )
}
