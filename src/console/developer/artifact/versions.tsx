import { Link } from 'wouter-preact'
import type { ArtifactDetails, getArtifact, VersionSummary } from '../../../api-types/catalog.ts'
import { callRepository } from '../../api/client.ts'
import { usePages } from '../../api/use-pages.ts'
import { Badge, Loaded } from '../../components/feedback.tsx'
import { MoreButton } from '../../components/more-button.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { showBytes } from '../../format.ts'
import { useQueryParameter } from '../../location.ts'
import { artifactHref } from '../links.ts'
import { BlockedBadge } from '../marks.tsx'
import type { ShownArtifact } from './shown-artifact.ts'

/** Lists all versions in Maven's version order, highest first. */
export function Versions({ shown: { name, artifact } }: { readonly shown: ShownArtifact }) {
  const [repository] = useQueryParameter('repository')
  const listing = usePages(
    (after, signal) =>
      callRepository<typeof getArtifact>('artifact', { artifact: name, after }, signal),
    [name],
  )
  return (
    <>
      <Loaded from={listing}>
        {(pages) => (
          <Card>
            <Table
              label="Versions"
              columns={columnsOf(artifact, repository)}
              rows={pages.flatMap(({ versions }) => versions)}
              keyOf={({ version }) => version}
              rowsMax={Infinity}
            />
          </Card>
        )}
      </Loaded>
      <MoreButton more={listing.more} />
    </>
  )
}

function columnsOf(
  artifact: ArtifactDetails,
  repository: string,
): readonly Column<VersionSummary>[] {
  const running = new Set(artifact.deployments.map(({ version }) => version))
  return [
    {
      title: 'Version',
      cell: ({ version, blocked, upstream }) => (
        <span class="row">
          <Link href={artifactHref(artifact, version, repository)}>{version}</Link>
          {version === artifact.latest && upstream === undefined && (
            <Badge tone="good">latest</Badge>
          )}
          {running.has(version) && <Badge tone="info">running</Badge>}
          <BlockedBadge blocked={blocked} />
        </span>
      ),
    },
    { title: 'Repository', isOptional: true, cell: ({ repositories }) => repositories.join(', ') },
    { title: 'From', isOptional: true, cell: originOf },
    { title: 'Size', kind: 'number', cell: ({ bytes }) => showBytes(bytes) },
    { title: 'Added', kind: 'number', cell: ({ timeMs }) => <Time ms={timeMs} /> },
  ]
}

/** Returns the publisher of a deployed version, or the upstream host of a cached version. */
export function originOf({
  publisher,
  upstream,
}: Pick<VersionSummary, 'publisher' | 'upstream'>): string | undefined {
  if (upstream === undefined) return publisher?.replace(/^user:/, '')
  return URL.canParse(upstream) ? new URL(upstream).host : upstream
}
