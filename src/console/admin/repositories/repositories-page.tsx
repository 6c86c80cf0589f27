import { Link } from 'wouter-preact'
import type { Repository, setOffline, UpstreamSummary } from '../../../api-types/repositories.ts'
import { shownState } from '../../../api-types/upstream-state.ts'
import { callRepository } from '../../api/client.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { WarningList } from '../../components/warning-list.tsx'
import { showBytes, showNumber } from '../../format.ts'
import { href } from '../../location.ts'
import { SilentNodes } from '../components/silent-nodes.tsx'
import { StateBadge } from '../components/state-badge.tsx'
import { CacheSize, showFigure } from './build-cache-card.tsx'
import { HostedSize } from './hosted-size.tsx'
import { AddRepositoryButton } from './repository-forms.tsx'
import { CLEANUP_RULES, textOf } from './settings.ts'
import { showHitRatio } from './upstream-card.tsx'
import { useRepositories } from './use-repositories.ts'
import { useChangeWarnings } from './use-warnings.ts'
import { WantedCard } from './wanted-card.tsx'

export function RepositoriesPage() {
  const warnings = useChangeWarnings()
  const listing = useRepositories()
  return (
    <Page
      title="Repositories"
      description="Builds deploy to hosted repositories, and resolve from a group that combines hosted repositories and upstreams."
      actions={<AddRepositoryButton isFirstProxy={listing.value?.upstreams.length === 0} />}
    >
      <WarningList warnings={warnings} />
      <Loaded from={listing}>
        {({ repositories, upstreams, silent }) => (
          <>
            <Card title="Hosted">
              <Table
                label="Hosted repositories"
                columns={HOSTED_COLUMNS}
                rows={repositories.filter(({ type }) => type === 'hosted')}
                keyOf={nameOf}
              />
            </Card>
            <Card
              title="Upstreams"
              actions={
                upstreams.length > 0 && (
                  <OfflineButton upstreams={upstreams} onChange={listing.reload} />
                )
              }
            >
              <SilentNodes nodes={silent} />
              <Table
                label="Upstreams"
                columns={UPSTREAM_COLUMNS}
                rows={upstreams}
                keyOf={nameOf}
                empty={NO_UPSTREAM}
              />
            </Card>
            <Card title="Groups">
              <Table
                label="Groups"
                columns={GROUP_COLUMNS}
                rows={repositories.filter(({ type }) => type === 'group')}
                keyOf={nameOf}
              />
            </Card>
            {repositories.some(isCache) && (
              <Card title="Build caches">
                <Table
                  label="Build caches"
                  columns={CACHE_COLUMNS}
                  rows={repositories.filter(isCache)}
                  keyOf={nameOf}
                />
              </Card>
            )}
            {upstreams.some(({ state }) => state === 'offline') && <WantedCard />}
          </>
        )}
      </Loaded>
    </Page>
  )
}

type Named = { readonly name: string }

const nameOf = ({ name }: Named) => name

const NAME_COLUMN: Column<Named> = {
  title: 'Name',
  sortBy: nameOf,
  cell: ({ name }) => <Link href={href`/repositories/${name}`}>{name}</Link>,
}

const HOSTED_COLUMNS: readonly Column<Repository>[] = [
  NAME_COLUMN,
  {
    title: 'Versions',
    cell: ({ versions, adminOnly, readOnly }) => (
      <div class="row">
        {versions} {adminOnly && <Badge>administrators only</Badge>}
        {readOnly && <Badge>read-only</Badge>}
      </div>
    ),
  },
  { title: 'Cleanup', isOptional: true, cell: describeCleanup },
  { title: 'Size', kind: 'number', cell: (row) => <HostedSize repository={row} /> },
]

const UPSTREAM_COLUMNS: readonly Column<UpstreamSummary>[] = [
  NAME_COLUMN,
  { title: 'State', cell: (row) => <StateBadge state={shownState(row)} /> },
  { title: 'URL', isOptional: true, cell: ({ url }) => <span class="breakable">{url}</span> },
  { title: 'Hit ratio', kind: 'number', isOptional: true, cell: showHitRatio },
  { title: 'Files', kind: 'number', isOptional: true, cell: (row) => showNumber(row.stored.files) },
  { title: 'Size', kind: 'number', cell: ({ stored }) => showBytes(stored.bytes) },
]

const GROUP_COLUMNS: readonly Column<Repository>[] = [
  NAME_COLUMN,
  { title: 'Members, in lookup order', cell: (row) => row.members?.join(', ') },
]

const isCache = ({ type }: Repository) => type === 'cache'

const CACHE_COLUMNS: readonly Column<Repository>[] = [
  NAME_COLUMN,
  { title: 'Hits', kind: 'number', cell: ({ hits }) => showFigure(hits) },
  { title: 'Misses', kind: 'number', cell: ({ misses }) => showFigure(misses) },
  { title: 'Size', kind: 'number', cell: (row) => <CacheSize cache={row} /> },
]

const NO_UPSTREAM = (
  <Empty
    title="No upstreams yet"
    action={<AddRepositoryButton text="Add proxy" kind="plain" isFirstProxy />}
  >
    Add a proxy for Maven Central so that builds need only this server. This command adds the proxy,
    and takes its URL from your Maven installation: <code>aether repo add central</code>
  </Empty>
)

function describeCleanup(repository: Repository) {
  if (repository.readOnly || CLEANUP_RULES.every((rule) => textOf(rule, repository) === '')) {
    return <span class="faint">keeps everything</span>
  }
  const { keepVersions, keepAge, keepUsed, dropReleasedSnapshots } = repository
  const { keepFinalReleases, keepMatching = [], keepFilesAge, keepFilesUsed } = repository
  const { cleanupInclude = [], cleanupExclude = [] } = repository
  const keepRules = [
    keepVersions && `the newest ${keepVersions}`,
    keepAge && `deployed within ${keepAge}`,
    keepUsed && `downloaded within ${keepUsed}`,
    keepFinalReleases && 'final releases',
    ...keepMatching,
    keepFilesAge && `files stored within ${keepFilesAge}`,
    keepFilesUsed && `files downloaded within ${keepFilesUsed}`,
  ].filter(Boolean)
  const rules = [
    keepRules.length > 0 && `keeps ${keepRules.join(', ')}`,
    dropReleasedSnapshots && 'drops released SNAPSHOTs',
    cleanupInclude.length > 0 && `only for ${cleanupInclude.join(', ')}`,
    cleanupExclude.length > 0 && `not for ${cleanupExclude.join(', ')}`,
  ]
  return rules.filter(Boolean).join('; ')
}

type OfflineProps = {
  readonly upstreams: readonly UpstreamSummary[]
  readonly onChange: () => void
}

function OfflineButton({ upstreams, onChange }: OfflineProps) {
  const isAnyOnline = upstreams.some(({ state }) => state !== 'offline')
  const text = isAnyOnline ? 'Take all offline' : 'Bring all online'
  const change = () =>
    callRepository<typeof setOffline>('set-offline', { offline: isAnyOnline }).then(onChange)
  return (
    <DialogButton
      text={text}
      title={`${text}?`}
      submit={text}
      isDangerous={isAnyOnline}
      onSubmit={change}
    >
      <p>
        {isAnyOnline
          ? 'Only cached files are served, and no upstream is contacted. Builds that need other files fail.'
          : 'Requests to upstreams resume, except for proxies that are individually set to offline.'}
      </p>
    </DialogButton>
  )
}
