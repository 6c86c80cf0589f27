import { Link } from 'wouter-preact'
import { abbreviateList } from '../../../api-types/advisories-text.ts'
import type { Library, LibraryVersion } from '../../../api-types/library.ts'
import { queryOf } from '../../api/client.ts'
import { Badge } from '../../components/feedback.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { useQueryParameter } from '../../location.ts'
import { SeverityBadge } from '../advisories/columns.tsx'
import type { ShownArtifact } from '../artifact/shown-artifact.ts'
import { artifactHref } from '../links.ts'
import { BlockedBadge } from '../marks.tsx'

type Props = {
  readonly label: string
  readonly shown: ShownArtifact
  readonly library: Library
  readonly versions: readonly LibraryVersion[]
}

/**
 * Lists a library's versions. A cached version links to its own page, and any other version links
 * to its dependency snippet.
 */
export function LibraryVersions({ label, shown, library, versions }: Props) {
  const [repository] = useQueryParameter('repository')
  const hrefOf = ({ version, cached }: LibraryVersion) =>
    cached === undefined
      ? artifactHref(shown.artifact) + queryOf({ version, repository: repository || undefined })
      : artifactHref(shown.artifact, version, repository)
  const isPom = shown.pom.packaging === 'pom'
  const columns: Column<LibraryVersion>[] = [
    {
      title: 'Version',
      cell: (row) => (
        <span class="row">
          <Link href={hrefOf(row)}>{row.version}</Link>
          {row.version === library.newest && <Badge tone="good">newest</Badge>}
          <BlockedBadge blocked={row.blocked} />
        </span>
      ),
    },
    {
      title: 'Cached',
      cell: ({ cached }) => {
        if (cached === undefined) return <span class="faint">no</span>
        return cached === 'files' || isPom ? 'yes' : <span class="faint nowrap">POM only</span>
      },
    },
    USED_BY_COLUMN,
  ]
  return (
    <Table
      label={label}
      columns={library.hasAdvisories ? [...columns, ADVISORIES_COLUMN] : columns}
      rows={versions}
      keyOf={({ version }) => version}
    />
  )
}

/** Number of dependents that a table cell names. The others are only counted. */
const NAMED_DEPENDENTS_MAX = 3

const USED_BY_COLUMN: Column<LibraryVersion> = {
  title: 'Used by',
  cell: ({ usedBy, totalUsedBy }) => {
    const withoutGroupIds = usedBy.map((name) => name.slice(name.indexOf(':') + 1))
    const text = abbreviateList(withoutGroupIds, NAMED_DEPENDENTS_MAX, totalUsedBy)
    return <span title={usedBy.join(', ')}>{text}</span>
  },
}

const ADVISORIES_COLUMN: Column<LibraryVersion> = {
  title: 'Advisories',
  cell: ({ findings }) =>
    findings === undefined ? (
      <span class="faint">none</span>
    ) : (
      <span class="row">
        <SeverityBadge severity={findings.severity} />
        {findings.count > 1 && <span class="faint nowrap">and {findings.count - 1} more</span>}
      </span>
    ),
}
