/** The tab that lists a version's dependents. */

import { Link } from 'wouter-preact'
import type { Dependent, listDependents } from '../../../api-types/catalog.ts'
import { callRepository } from '../../api/client.ts'
import { usePages } from '../../api/use-pages.ts'
import { DottedName } from '../../components/dotted-name.tsx'
import { Loaded } from '../../components/feedback.tsx'
import { MoreButton } from '../../components/more-button.tsx'
import type { Column } from '../../components/table.tsx'
import { TableCard } from '../../components/table-card.tsx'
import { Affected } from '../affected.tsx'
import { artifactHref } from '../links.ts'
import { BlockedBadge } from '../marks.tsx'
import type { ShownArtifact } from './shown-artifact.ts'

type Props = { readonly shown: ShownArtifact }

/**
 * Number of dependents requested at a time. Only the build-time dependents among them are shown.
 */
const DEPENDENTS_PAGE_SIZE = 500

export function Dependents({ shown: { name, artifact, version, isOneVersion } }: Props) {
  const selectedVersion = isOneVersion ? version.version : undefined
  return (
    <>
      <Affected
        target={selectedVersion === undefined ? name : `${name}:${selectedVersion}`}
        isOthersOnly
      />
      <BuildDependents artifact={name} version={selectedVersion} />
      {isOneVersion && (
        <p>
          <Link href={`${artifactHref(artifact)}?tab=used-by`}>
            Show dependents of all versions
          </Link>
        </p>
      )}
    </>
  )
}

/**
 * Lists the artifacts that need this artifact only at build time: as a parent or BOM, or in test or
 * provided scope.
 */
function BuildDependents(input: {
  readonly artifact: string
  readonly version: string | undefined
}) {
  const { artifact, version } = input
  const listing = usePages(
    (after, signal) =>
      callRepository<typeof listDependents>(
        'dependents',
        { artifact, version, after, limit: DEPENDENTS_PAGE_SIZE },
        signal,
      ),
    [artifact, version],
  )
  const isBuildOnly = ({ scope }: Dependent) => scope !== 'compile' && scope !== 'runtime'
  return (
    <>
      <Loaded from={listing}>
        {(pages) => (
          <TableCard
            title="Needed only to build"
            columns={DEPENDENT_COLUMNS}
            rows={pages.flatMap(({ dependents }) => dependents).filter(isBuildOnly)}
            keyOf={(row) => [row.repository, row.groupId, row.artifactId, row.scope].join(':')}
            rowsMax={Infinity}
          />
        )}
      </Loaded>
      <MoreButton more={listing.more} />
    </>
  )
}

const DEPENDENT_COLUMNS: readonly Column<Dependent>[] = [
  { title: 'Artifact', cell: (row) => <Name artifact={row} /> },
  { title: 'Its version', cell: ({ version }) => version },
  { title: 'Requires', cell: ({ requires }) => requires ?? <span class="faint">unknown</span> },
  { title: 'Scope', isOptional: true, cell: ({ scope }) => <span class="faint">{scope}</span> },
]

function Name({ artifact }: { readonly artifact: Dependent }) {
  return (
    <span class="row">
      <Link href={artifactHref(artifact, artifact.version)}>
        <span class="faint">
          <DottedName name={`${artifact.groupId}:`} />
        </span>
        {artifact.artifactId}
      </Link>
      <BlockedBadge blocked={artifact.blocked} />
    </span>
  )
}
