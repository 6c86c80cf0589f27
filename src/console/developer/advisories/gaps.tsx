import { Link } from 'wouter-preact'
import { GAP_WORDS } from '../../../api-types/advisories-text.ts'
import type { listGaps, PartlyAnalysedVersion } from '../../../api-types/contents.ts'
import { describeAnalysed, describeWorstDoubt } from '../../../api-types/contents-text.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { showNumber } from '../../format.ts'
import { artifactHref } from '../links.ts'

/**
 * Maximum number of versions requested. The node reads stored scan results for each version, and
 * nobody would read a longer list.
 */
const VERSIONS_MAX = 500

/** Lists the hosted versions that could be scanned only partly, most serious gaps first. */
export function Gaps() {
  const listing = useLoad(
    (signal) => callRepository<typeof listGaps>('gaps', { limit: VERSIONS_MAX }, signal),
    [],
  )
  return (
    <Loaded from={listing}>
      {({ versions, coverage, isIndexing }) => (
        <>
          <p class="faint small">{describeAnalysed(coverage, isIndexing)}</p>
          <Card>
            <Table
              label="Gaps"
              columns={COLUMNS}
              rows={versions}
              keyOf={({ artifact, repository }) => `${artifact} ${repository}`}
              empty={<Empty title="No indexed version has scan gaps" />}
              isStacked
            />
          </Card>
          {coverage.incomplete > versions.length && (
            <p>
              {showNumber(coverage.incomplete)} versions cannot be checked completely. Only the most
              serious cases are shown.
            </p>
          )}
        </>
      )}
    </Loaded>
  )
}

const TONES = { aborted: 'bad', unread: 'warning', unidentified: 'neutral' } as const

const COLUMNS: readonly Column<PartlyAnalysedVersion>[] = [
  {
    title: 'Gap',
    cell: ({ worstGap }) => <Badge tone={TONES[worstGap]}>{GAP_WORDS[worstGap]}</Badge>,
  },
  {
    title: 'Version',
    sortBy: ({ artifact }) => artifact,
    cell: ({ artifact }) => {
      const [groupId = '', artifactId = '', version] = artifact.split(':')
      return (
        <Link
          class="anywhere"
          href={`${artifactHref({ groupId, artifactId }, version)}?tab=contents`}
        >
          {artifact}
        </Link>
      )
    },
  },
  { title: 'Repository', cell: ({ repository }) => repository },
  {
    title: 'Details',
    cell: (row) => <span class="small anywhere">{describeWorstDoubt(row)}</span>,
  },
]
