/** The tabs that list a version's dependencies and dependents. */

import { Link } from 'wouter-preact'
import type { Dependency, Dependent, listDependents } from '../../../api-types/catalog.ts'
import { callRepository } from '../../api/client.ts'
import { usePages } from '../../api/use-pages.ts'
import { Caveats } from '../../components/caveats.tsx'
import { Loaded } from '../../components/feedback.tsx'
import { MoreButton } from '../../components/more-button.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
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

export function Dependencies({ shown: { pom, version } }: Props) {
  const emptyText = pom.problem
    ? 'No dependencies are known.'
    : `${version.version} has no dependencies.`
  return (
    <>
      {pom.dependencies.length === 0 ? (
        <p class="verdict">{emptyText}</p>
      ) : (
        <Card>
          <Table
            label="Dependencies"
            columns={DEPENDENCY_COLUMNS}
            rows={pom.dependencies}
            keyOf={(row) => [row.groupId, row.artifactId, row.classifier, row.type].join(':')}
          />
        </Card>
      )}
      {pom.problem && <Caveats summary="This list is incomplete." notes={[pom.problem]} />}
    </>
  )
}

const DEPENDENCY_COLUMNS: readonly Column<Dependency>[] = [
  { title: 'Artifact', cell: (row) => <Name artifact={row} isHere={row.isHere} /> },
  { title: 'Version', cell: ({ version }) => version ?? <span class="faint">unknown</span> },
  {
    title: 'Scope',
    cell: ({ scope, isOptional, classifier }) => (
      <span class="faint">
        {[scope, isOptional && 'optional', classifier].filter(Boolean).join(', ')}
      </span>
    ),
  },
]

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
  { title: 'Artifact', cell: (row) => <Name artifact={row} isHere /> },
  { title: 'Its version', cell: ({ version }) => version },
  { title: 'Requires', cell: ({ requires }) => requires ?? <span class="faint">unknown</span> },
  { title: 'Scope', isOptional: true, cell: ({ scope }) => <span class="faint">{scope}</span> },
]

function Name({
  artifact,
  isHere,
}: {
  readonly artifact: Dependency | Dependent
  readonly isHere: boolean
}) {
  const text = (
    <>
      <span class="faint">{artifact.groupId}:</span>
      <wbr />
      {artifact.artifactId}
    </>
  )
  return (
    <span class="row anywhere">
      {isHere ? (
        <Link href={artifactHref(artifact, artifact.version)}>{text}</Link>
      ) : (
        <span>{text}</span>
      )}
      <BlockedBadge blocked={artifact.blocked} />
    </span>
  )
}
