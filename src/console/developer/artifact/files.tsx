import { Link } from 'wouter-preact'
import type { VersionDetails, VersionFile } from '../../../api-types/catalog.ts'
import { CopyButton } from '../../components/code.tsx'
import { DownloadLink } from '../../components/download-link.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { showBytes, showNumber } from '../../format.ts'
import { fileHref, filePath } from '../links.ts'

/**
 * Number of files shown initially. It is enough for a signed release; a SNAPSHOT's earlier builds
 * need "Show more".
 */
const INITIAL_ROWS = 12

export function Files({ version }: { readonly version: VersionDetails }) {
  const { files, totalFiles, repositories } = version
  const columns: readonly Column<VersionFile>[] = [
    {
      title: 'Name',
      cell: ({ name, repository, path, blocked }) => (
        <span class="anywhere">
          {blocked ? (
            name
          ) : (
            <DownloadLink path={filePath(repository, path)} fileName={name}>
              {name}
            </DownloadLink>
          )}
          {repositories.length > 1 && <span class="faint"> in {repository}</span>}
        </span>
      ),
    },
    { title: 'Size', kind: 'number', cell: ({ bytes }) => showBytes(bytes) },
    {
      title: 'SHA-1',
      isOptional: true,
      cell: ({ name, sha1 }) => <Checksum sum={sha1} label={`the SHA-1 of ${name}`} />,
    },
    {
      title: 'SHA-256',
      cell: ({ name, sha256 }) => <Checksum sum={sha256} label={`the SHA-256 of ${name}`} />,
    },
    {
      title: 'Actions',
      kind: 'actions',
      cell: ({ name, repository, path, blocked }) =>
        !blocked && (
          <Link href={fileHref(repository, path)} title={`View ${name}`}>
            View
          </Link>
        ),
    },
  ]
  // List a release's files without a classifier first. A SNAPSHOT's files keep the node's order,
  // which starts with the newest build.
  const isSnapshot = version.version.endsWith('SNAPSHOT')
  const rows = isSnapshot
    ? files
    : files.toSorted((a, b) => (a.classifier ?? '').localeCompare(b.classifier ?? ''))
  const truncationNote = `The newest ${showNumber(files.length)} of ${showNumber(totalFiles)}`
  return (
    <Card
      title="Files"
      actions={totalFiles > files.length && <span class="faint">{truncationNote}</span>}
    >
      <Table
        label="Files"
        columns={columns}
        rows={rows}
        keyOf={({ repository, name }) => `${repository}/${name}`}
        rowsMax={INITIAL_ROWS}
      />
    </Card>
  )
}

const SHOWN_CHECKSUM_DIGITS = 8

function Checksum({ sum, label }: { readonly sum: string; readonly label: string }) {
  return (
    <span class="checksum">
      <code title={sum}>{sum.slice(0, SHOWN_CHECKSUM_DIGITS)}</code>
      <CopyButton text={sum} label={label} />
    </span>
  )
}
