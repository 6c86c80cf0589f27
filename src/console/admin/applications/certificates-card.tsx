import type { HostCertificate, listCertificates } from '../../../api-types/certificates.ts'
import { describeExpiry, describeOutlook } from '../../../api-types/certificates-text.ts'
import { call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { REGULARLY } from '../refresh.ts'

/** Lists the repository's and the routes' hosts, each with its certificate or why it has none. */
export function CertificatesCard({ hasApplications }: { readonly hasApplications: boolean }) {
  const listing = useLoad(
    (signal) => call<typeof listCertificates>('GET', '/certificates', { signal }),
    [],
    REGULARLY,
  )
  if (!hasApplications && !listing.value?.certificates.length) return null
  return (
    <Card title="Certificates">
      <Loaded from={listing}>
        {({ certificates }) => (
          <Table
            label="Certificates"
            columns={COLUMNS}
            rows={certificates}
            keyOf={({ host }) => host}
            rowsMax={20}
            empty={NO_HOST}
          />
        )}
      </Loaded>
    </Card>
  )
}

const NO_HOST = (
  <Empty title="No route has a host">
    To serve an application over HTTPS, set <code>route_host</code> in its blueprint.
  </Empty>
)

const COLUMNS: readonly Column<HostCertificate>[] = [
  { title: 'Host', sortBy: ({ host }) => host, cell: ({ host }) => <code>{host}</code> },
  {
    title: 'Certificate',
    sortBy: ({ expiresMs = 0 }) => expiresMs,
    cell: (certificate) => {
      const expiry = describeExpiry(certificate, Date.now())
      const isExpected = certificate.state === 'valid' || certificate.state === 'unmanaged'
      return isExpected ? <span class="nowrap">{expiry}</span> : <Badge tone="bad">{expiry}</Badge>
    },
  },
  {
    title: 'Status',
    cell: (certificate) => (
      <div class="anywhere">
        {describeOutlook(certificate, Date.now())}
        {certificate.obstacle && <div class="faint">{certificate.obstacle.next}</div>}
      </div>
    ),
  },
]
