import { Page } from '../../components/page.tsx'
import { TabLinks } from '../../components/tabs.tsx'
import type { PageProps } from '../../page-route.ts'
import { AccessCheck } from './access-check.tsx'
import { Grants } from './grants.tsx'
import { Tokens } from './tokens.tsx'
import { TrustRules } from './trust-rules.tsx'
import { Users } from './users.tsx'

const TABS = [
  { id: 'grants', label: 'Grants', Content: Grants },
  { id: 'tokens', label: 'Tokens', Content: Tokens },
  { id: 'users', label: 'Users', Content: Users },
  { id: 'trust', label: 'CI jobs', Content: TrustRules },
  { id: 'check', label: 'Check', Content: AccessCheck },
] as const

export function AccessPage({ params: { tab } }: PageProps<'tab'>) {
  const current = TABS.find(({ id }) => id === tab) ?? TABS[0]
  const tabs = TABS.map(({ id, label }) => ({
    label,
    href: `/access/${id}`,
    isCurrent: id === current.id,
  }))
  return (
    <Page title="Access" description="Who may read, deploy, delete and administer.">
      <TabLinks label="Access" tabs={tabs} />
      <current.Content />
    </Page>
  )
}
