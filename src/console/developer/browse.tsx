import { Link, useLocation } from 'wouter-preact'
import type { BrowseEntry, browse } from '../../api-types/catalog.ts'
import { callRepository } from '../api/client.ts'
import { useSession } from '../api/session.ts'
import { usePages } from '../api/use-pages.ts'
import { DownloadLink } from '../components/download-link.tsx'
import { Badge, Empty, Loaded } from '../components/feedback.tsx'
import { Icon } from '../components/icon.tsx'
import { MoreButton } from '../components/more-button.tsx'
import { Card, Page } from '../components/page.tsx'
import { type Column, Table } from '../components/table.tsx'
import { Time } from '../components/time.tsx'
import { showBytes, showCount, showNumber } from '../format.ts'
import { useQueryParameter } from '../location.ts'
import type { PageProps } from '../page-route.ts'
import { DeleteButton } from './delete-button.tsx'
import { browseCrumbs, browseHref, coordinatesHref, filePath } from './links.ts'
import { BlockedBadge, IndexingNotice } from './marks.tsx'
import { RepositoryFilter } from './repositories.tsx'
import { WhyForPath } from './why/why-card.tsx'

export function Browse({ params }: PageProps<'rest'>) {
  const [repository] = useQueryParameter('repository')
  const segments = params.rest.split('/').filter((segment) => segment !== '')
  const input = { path: segments.join('/'), repository: repository || undefined }
  const listing = usePages(
    (after, signal) => callRepository<typeof browse>('browse', { ...input, after }, signal),
    [input],
  )
  const firstPage = listing.value?.[0]
  const [, navigate] = useLocation()
  const { may } = useSession()
  const repositoriesWithEntries = new Set(
    listing.value?.flatMap(({ entries }) => entries.flatMap((entry) => entry.repositories)),
  )
  const deletableRepositories = [...repositoriesWithEntries].filter((name) =>
    may('delete', { repository: name, groupId: segments.join('.') }),
  )
  const isNotFound = listing.problem?.status === 404
  const isEmpty = isNotFound || firstPage?.total === 0
  const emptyState = (
    <Empty title="Nothing is here">
      Artifacts appear once they are deployed, or fetched for a build.{' '}
      <Link href="/">Set up a build</Link>.
    </Empty>
  )
  return (
    <Page
      title={segments.at(-1) ?? 'Browse'}
      status={
        firstPage?.next && (
          <span class="faint">{showCount(firstPage.total, 'entry', 'entries')}</span>
        )
      }
      crumbs={browseCrumbs(segments, repository).slice(0, -1)}
      actions={
        <>
          <RepositoryFilter />
          {segments.length > 0 && (
            <DeleteButton
              title={`the folder ${input.path}`}
              scopes={[{ label: 'Everything in it', target: `${input.path}/` }]}
              repositories={deletableRepositories}
              onDeleted={() => navigate(browseHref('', repository))}
            />
          )}
        </>
      }
    >
      <IndexingNotice isIndexing={firstPage?.isIndexing === true} />
      {isNotFound ? (
        <Card>{emptyState}</Card>
      ) : (
        <Loaded from={listing}>
          {(pages) => (
            <Card>
              <Table
                label="Contents"
                columns={columnsOf(repository)}
                rows={pages.flatMap(({ entries }) => entries)}
                keyOf={({ kind, path }) => `${kind} ${path}`}
                rowsMax={Infinity}
                empty={emptyState}
              />
            </Card>
          )}
        </Loaded>
      )}
      {segments.length > 0 && isEmpty && (
        <WhyForPath path={`${input.path}/`} repository={repository} onChange={listing.reload} />
      )}
      <MoreButton more={listing.more} />
    </Page>
  )
}

function columnsOf(repository: string): readonly Column<BrowseEntry>[] {
  return [
    { title: 'Name', cell: (entry) => <Name entry={entry} repository={repository} /> },
    {
      title: 'Repositories',
      isOptional: true,
      cell: ({ repositories }) => <span class="faint">{repositories.join(', ')}</span>,
    },
    { title: 'Files', kind: 'number', isOptional: true, cell: ({ files }) => showNumber(files) },
    { title: 'Size', kind: 'number', cell: ({ bytes }) => showBytes(bytes) },
    { title: 'Updated', kind: 'number', cell: ({ updatedMs }) => <Time ms={updatedMs} /> },
  ]
}

const ICONS = { directory: 'folder', artifact: 'package', version: 'layers', file: 'file' } as const

function Name({ entry, repository }: { readonly entry: BrowseEntry; readonly repository: string }) {
  const { kind, name, path, version, artifacts = 0 } = entry
  return (
    <div class="entry">
      <Icon name={ICONS[kind]} />
      <div class="row">
        {kind === 'file' ? (
          <DownloadLink path={filePath(entry.repositories[0] ?? repository, path)} fileName={name}>
            {name}
          </DownloadLink>
        ) : (
          <Link href={hrefOf(entry, repository)}>{name}</Link>
        )}
        {kind === 'artifact' && version && <Badge>{version}</Badge>}
        {kind === 'directory' && artifacts > 0 && (
          <span class="faint small">{showCount(artifacts, 'artifact')}</span>
        )}
        <BlockedBadge blocked={entry.blocked} />
      </div>
    </div>
  )
}

function hrefOf({ kind, name, path, artifact }: BrowseEntry, repository: string): string {
  if (artifact === undefined) return browseHref(path, repository)
  return coordinatesHref(kind === 'version' ? `${artifact}:${name}` : artifact, repository)
}
