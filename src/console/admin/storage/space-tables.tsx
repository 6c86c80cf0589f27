import { Link } from 'wouter-preact'
import type {
  DiskForecast,
  LargeArtifact,
  SpaceConsumer,
  SpaceReport,
} from '../../../api-types/space.ts'
import {
  consumerName,
  isFullSoon,
  KIND_NAMES,
  showForecast,
  showGrowth,
} from '../../../api-types/space-text.ts'
import { Badge } from '../../components/feedback.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { browseHref, coordinatesHref } from '../../developer/links.ts'
import { showBytes, showNumber, showPercent } from '../../format.ts'
import { href } from '../../location.ts'
import { UsageBar } from '../components/usage-bar.tsx'

export function ConsumerTable({ report: { consumers, total } }: { readonly report: SpaceReport }) {
  const columns: readonly Column<SpaceConsumer>[] = [
    { title: 'Content', cell: (row) => <span class="breakable">{consumerName(row)}</span> },
    { title: 'Type', isOptional: true, cell: (row) => row.repository && KIND_NAMES[row.kind] },
    {
      title: `Share of ${showBytes(total.bytes)}`,
      isOptional: true,
      cell: ({ bytes }) => <ShareBar share={bytes / (total.bytes || 1)} />,
    },
    {
      title: 'Size',
      kind: 'number',
      cell: ({ bytes, limitBytes }) => (
        <>
          {showBytes(bytes)}
          {limitBytes && <span class="faint optional"> of {showBytes(limitBytes)}</span>}
        </>
      ),
    },
    { title: 'Growth', kind: 'number', isOptional: true, cell: (row) => showGrowth(row.growth) },
    { title: 'Remedy', kind: 'actions', cell: (row) => <ConsumerRemedy consumer={row} /> },
  ]
  const keyOf = ({ kind, repository }: SpaceConsumer) => `${kind} ${repository}`
  return <Table label="Content" columns={columns} rows={consumers} keyOf={keyOf} />
}

function ShareBar({ share }: { readonly share: number }) {
  return (
    <span class="share">
      <span class="usage-bar info">
        <span style={{ width: `${share * 100}%` }} />
      </span>
      {showPercent(share)}
    </span>
  )
}

/**
 * Links to the console page that replaces the suggested remedy command. The content of a removed
 * repository has no such page, so its command is shown instead.
 */
function ConsumerRemedy({ consumer }: { readonly consumer: SpaceConsumer }) {
  const { kind, repository = '', remedy } = consumer
  if (remedy === undefined) return null
  if (kind === 'removed') return <code class="breakable">{remedy}</code>
  const repositoryHref = href`/repositories/${repository}`
  const { text, target } = {
    hosted: { text: 'Clean up', target: repositoryHref },
    proxy: { text: 'Limit', target: repositoryHref },
    cache: { text: 'Limit', target: repositoryHref },
    stages: { text: 'Review', target: '/stages' },
    trash: { text: 'Purge', target: '/trash' },
  }[kind]
  return <RemedyLink text={text} subject={consumerName(consumer)} target={target} />
}

function RemedyLink(props: Readonly<Record<'text' | 'subject' | 'target', string>>) {
  return (
    <Link class="nowrap" href={props.target} aria-label={`${props.text} ${props.subject}`}>
      {props.text}
    </Link>
  )
}

export function DiskTable({ disks }: { readonly disks: readonly DiskForecast[] }) {
  return (
    <Table label="Disks" columns={DISK_COLUMNS} rows={disks} keyOf={(row) => row.node} isStacked />
  )
}

const DISK_COLUMNS: readonly Column<DiskForecast>[] = [
  { title: 'Node', cell: ({ node }) => <span class="breakable">{node}</span> },
  {
    title: 'Used',
    cell: (row) => (
      <UsageBar usedBytes={row.totalBytes - row.freeBytes} bytesMax={row.totalBytes} />
    ),
  },
  { title: 'Growth', kind: 'number', cell: ({ growth }) => showGrowth(growth) },
  {
    title: 'Full',
    kind: 'number',
    cell: (row) =>
      isFullSoon(row) ? <Badge tone="warning">{showForecast(row)}</Badge> : showForecast(row),
  },
]

export function ArtifactTable({ artifacts }: { readonly artifacts: readonly LargeArtifact[] }) {
  return (
    <Table
      label="Largest artifacts"
      columns={ARTIFACT_COLUMNS}
      rows={artifacts}
      keyOf={({ repository, name }) => `${repository} ${name}`}
    />
  )
}

const ARTIFACT_COLUMNS: readonly Column<LargeArtifact>[] = [
  {
    title: 'Artifact',
    cell: ({ name, repository }) => (
      <span class="breakable">
        {name} <span class="faint">in {repository}</span>
      </span>
    ),
  },
  { title: 'Versions', kind: 'number', isOptional: true, cell: (row) => showNumber(row.versions) },
  { title: 'Size', kind: 'number', cell: ({ bytes }) => showBytes(bytes) },
  {
    title: 'Remedy',
    kind: 'actions',
    cell: (row) => <RemedyLink text="Review" subject={row.name} target={deletionHref(row)} />,
  },
]

/**
 * Returns the page on which an artifact's versions can be deleted. An entry without versions is a
 * directory, whose files are deleted on the browse page.
 */
function deletionHref({ name, repository, versions }: LargeArtifact): string {
  if (versions === 0) return browseHref(name.replace(/\/$/, ''), repository)
  return `${coordinatesHref(name, repository)}&tab=versions`
}
