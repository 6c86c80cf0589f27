import type { AdvisoryDetails, getAdvisory } from '../../../api-types/advisory-methods.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Empty, Loaded } from '../../components/feedback.tsx'
import { Card, Facts, Page } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import type { PageProps } from '../../page-route.ts'
import { Affected } from '../affected.tsx'
import { BlockLink } from '../block-link.tsx'
import { Fix, SeverityBadge } from './columns.tsx'

const CRUMBS = [{ label: 'Findings', href: '/findings' }]

/** Shows a vulnerability: what it affects, and each of its OSV records. */
export function AdvisoryPage({ params: { name } }: PageProps<'name'>) {
  const loading = useLoad(
    (signal) => callRepository<typeof getAdvisory>('advisory', { name }, signal),
    [name],
  )
  const first = loading.value?.records[0]
  return (
    <Page
      title={name}
      crumbs={CRUMBS}
      status={first && <SeverityBadge severity={first.severity} />}
      description={first?.summary}
    >
      {loading.problem?.status === 404 ? (
        <Card>
          <Empty title="Advisory not found">{loading.problem.detail}</Empty>
        </Card>
      ) : (
        <Loaded from={loading}>
          {({ records }) => (
            <>
              <Affected target={name} />
              {records.map((record) => (
                <OsvRecord key={record.id} record={record} />
              ))}
            </>
          )}
        </Loaded>
      )}
    </Page>
  )
}

/**
 * Shows an OSV record. Its Markdown is shown as plain text, since anyone can propose advisory text.
 */
function OsvRecord({ record }: { readonly record: AdvisoryDetails }) {
  const { id, aliases, severity, details, publishedMs, modifiedMs, scores, references } = record
  return (
    <div class="split">
      <div class="stack">
        <Card title={`Versions affected by ${id}`}>
          <Table
            label={`Versions affected by ${id}`}
            columns={PACKAGE_COLUMNS}
            rows={record.packages}
            keyOf={({ name }) => name}
            isStacked
          />
        </Card>
        {details !== '' && (
          <Card title="Description">
            <p class="foreign-text">{details}</p>
          </Card>
        )}
      </div>
      <div class="stack">
        <Card title={id}>
          <Facts
            facts={{
              Severity: <SeverityBadge severity={severity} />,
              Aliases: aliases.join(', ') || undefined,
              Published: publishedMs && <Time ms={publishedMs} />,
              Changed: modifiedMs && <Time ms={modifiedMs} />,
              CVSS:
                scores.length === 0 ? undefined : <code class="anywhere">{scores.join(' ')}</code>,
            }}
          />
          <p class="faint small anywhere">{record.attribution}</p>
        </Card>
        {references.length > 0 && (
          <Card title="References">
            <ul class="pairs small">
              {[...new Set(references)].map((url) => (
                <li key={url}>
                  <a href={url} target="_blank" rel="noreferrer nofollow">
                    {url.replace(/^https:\/\//, '')}
                  </a>
                </li>
              ))}
            </ul>
          </Card>
        )}
      </div>
    </div>
  )
}

const PACKAGE_COLUMNS: readonly Column<AdvisoryDetails['packages'][number]>[] = [
  {
    title: 'Library',
    cell: ({ name, range }) => (
      <span class="anywhere">
        {name} {range && <BlockLink target={`${name}:${range}`} />}
      </span>
    ),
  },
  {
    title: 'Affected',
    cell: ({ affected }) => <span class="foreign-text">{affected.join('\n')}</span>,
  },
  {
    title: 'Fixed in',
    cell: ({ name, fixedIn }) => (
      <div class="upgrades">
        {fixedIn.length === 0 && 'none'}
        {fixedIn.map((to) => (
          <Fix key={to} library={name} to={to} />
        ))}
      </div>
    ),
  },
]
