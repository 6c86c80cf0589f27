/** Shows where a library is used: running applications, hosted artifacts and recent downloads. */

import { Link } from 'wouter-preact'
import { abbreviateList } from '../../api-types/advisories-text.ts'
import type {
  Affected as AffectedResponse,
  AffectedVersions,
  getAffected,
  Match,
  RecentDownload,
  SuspectClasses,
} from '../../api-types/contents.ts'
import {
  describeChain,
  describeCoverage,
  describeInstances,
  describeVersions,
  RECENT_DAYS,
} from '../../api-types/contents-text.ts'
import { libraryOf, upgradeSteps } from '../../api-types/upgrades-text.ts'
import { formatGa } from '../../maven/model/coordinates.ts'
import { callRepository } from '../api/client.ts'
import { useSession } from '../api/session.ts'
import { usePages } from '../api/use-pages.ts'
import { DottedName } from '../components/dotted-name.tsx'
import { Loaded } from '../components/feedback.tsx'
import { MoreButton } from '../components/more-button.tsx'
import { Card } from '../components/page.tsx'
import { type Column, Table } from '../components/table.tsx'
import { TableCard } from '../components/table-card.tsx'
import { Time } from '../components/time.tsx'
import { showNumber } from '../format.ts'
import { href } from '../location.ts'
import { UpgradeLink } from './advisories/columns.tsx'
import { CheckCaveats } from './advisories/set-status.tsx'
import { describeUses } from './affected-verdict.ts'
import { artifactHref } from './links.ts'

type Props = {
  /** The library or advisory, in the syntax of `aether affected`. */
  readonly target: string
  /** Whether to omit the library's own hosted versions. Set on the library's own page. */
  readonly isOthersOnly?: boolean
}

export function Affected({ target, isOthersOnly = false }: Props) {
  const listing = usePages(
    (after, signal) => callRepository<typeof getAffected>('affected', { target, after }, signal),
    [target],
  )
  const isShown = ({ library }: AffectedVersions) => !isOthersOnly || library.evidence !== 'itself'
  return (
    <Loaded from={listing}>
      {(pages) => {
        const [first] = pages
        const hosted = pages.flatMap((page) => page.hosted).filter(isShown)
        const hasMore = pages.at(-1)?.next !== undefined
        return (
          <>
            <div>
              <p class="verdict">{describeUses({ ...first, hosted, hasMore })}</p>
              <CheckCaveats status={first.advisories} doubts={describeCoverage(first)} />
            </div>
            <Upgrades upgrades={first.upgrades} />
            <TableCard
              title="Running"
              columns={RUNNING_COLUMNS}
              rows={first.running}
              keyOf={(row) => JSON.stringify(row)}
            />
            <TableCard
              title="Hosted"
              columns={HOSTED_COLUMNS}
              rows={hosted}
              keyOf={(row) => JSON.stringify({ ...row, versions: row.versions[0] })}
              rowsMax={Infinity}
            />
            <MoreButton more={listing.more} />
            <Suspects response={first} />
            <TableCard
              title={`Downloaded in the last ${RECENT_DAYS} days`}
              label="Downloaded"
              columns={DOWNLOAD_COLUMNS}
              rows={first.downloads}
              keyOf={({ library, repository }) => `${library} ${repository}`}
            />
          </>
        )
      }}
    </Loaded>
  )
}

function Suspects({ response }: { readonly response: AffectedResponse }) {
  const { suspects = [], totalSuspects = 0 } = response
  if (suspects.length === 0) return null
  return (
    <Card title="Unidentified classes that use this library's package names">
      <Table
        label="Unknown classes"
        columns={SUSPECT_COLUMNS}
        rows={suspects}
        keyOf={(row) => JSON.stringify(row)}
        isStacked
      />
      {totalSuspects > suspects.length && (
        <p>
          Showing the first {showNumber(suspects.length)} of {showNumber(totalSuspects)} results.
        </p>
      )}
    </Card>
  )
}

const SUSPECT_COLUMNS: readonly Column<SuspectClasses>[] = [
  { title: 'In', cell: ({ holder }) => <span class="anywhere">{holder}</span> },
  { title: 'Versions', cell: ({ versions }) => abbreviateList(versions) },
  { title: 'Repository', cell: ({ repository }) => repository ?? '(running)' },
  { title: 'Package', cell: (row) => <span class="anywhere">{row.package}</span> },
  { title: 'Where', cell: ({ chain }) => <span class="faint anywhere">{chain.join(' → ')}</span> },
]

const LIBRARY_COLUMNS: readonly Column<{ readonly library: Match }>[] = [
  { title: 'Library', cell: ({ library }) => `${library.artifactId} ${library.version}` },
  {
    title: 'How it is included',
    cell: ({ library }) => (
      <span class="faint">
        <DottedName name={describeChain(library)} />
      </span>
    ),
  },
]

const RUNNING_COLUMNS: readonly Column<AffectedResponse['running'][number]>[] = [
  { title: 'Slice', cell: (row) => <SliceName blueprint={row.blueprint} slice={row.slice} /> },
  { title: 'Artifact', cell: ({ artifact }) => <div class="library">{artifact}</div> },
  { title: 'Instances', cell: describeInstances },
  ...LIBRARY_COLUMNS,
]

/** Names the fixes for the versions in use, each with a link to its comparison. */
function Upgrades({ upgrades = [] }: Pick<AffectedResponse, 'upgrades'>) {
  const byLibrary = Map.groupBy(upgrades, ({ component }) => libraryOf(component))
  return [...byLibrary].flatMap(([library, versions]) =>
    upgradeSteps(versions).map(
      ({ from, to }) =>
        to && (
          <div key={`${library} ${to}`} class="row anywhere">
            <span>
              {library} {from} → <strong>{to}</strong>
            </span>
            <UpgradeLink library={library} to={to} />
          </div>
        ),
    ),
  )
}

function SliceName({ blueprint, slice }: { readonly blueprint: string; readonly slice: string }) {
  const name = `${blueprint}.${slice}`
  if (!useSession().may('administer')) return <>{name}</>
  return <Link href={href`/applications/${blueprint}/contents`}>{name}</Link>
}

const HOSTED_COLUMNS: readonly Column<AffectedVersions>[] = [
  {
    title: 'Artifact',
    cell: (row) => (
      <div class="library">
        <Link href={`${artifactHref(row, row.versions[0])}?tab=contents`}>{formatGa(row)}</Link>
      </div>
    ),
  },
  { title: 'Versions', cell: describeVersions },
  { title: 'Repository', cell: ({ repository }) => repository },
  ...LIBRARY_COLUMNS,
]

const DOWNLOAD_COLUMNS: readonly Column<RecentDownload>[] = [
  { title: 'Library', cell: ({ library }) => library.split(':').slice(1).join(' ') },
  { title: 'Repository', cell: ({ repository }) => repository },
  { title: 'Downloads', kind: 'number', cell: ({ downloads }) => showNumber(downloads) },
  { title: 'Last', cell: ({ lastUsedMs }) => <Time ms={lastUsedMs} /> },
  {
    title: 'By',
    cell: ({ users }) =>
      users?.map(({ name }) => name).join(', ') ?? <span class="faint">not shown to you</span>,
  },
]
