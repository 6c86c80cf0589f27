import { Page } from '../../components/page.tsx'
import { TabLinks } from '../../components/tabs.tsx'
import type { PageProps } from '../../page-route.ts'
import { AuditLog } from './audit-log.tsx'
import { Webhooks } from './webhooks.tsx'

export function AuditPage({ params: { tab } }: PageProps<'tab'>) {
  const isLog = tab !== 'webhooks'
  const tabs = [
    { label: 'Log', href: '/audit', isCurrent: isLog },
    { label: 'Webhooks', href: '/audit/webhooks', isCurrent: !isLog },
  ]
  return (
    <Page
      title="Audit"
      description="The log of all changes, and webhooks for deploys and deletions."
    >
      <TabLinks label="Audit" tabs={tabs} />
      {isLog ? <AuditLog /> : <Webhooks />}
    </Page>
  )
}
