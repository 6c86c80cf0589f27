import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type { listAudit } from '../../../api-types/audit.ts'
import type { Token } from '../../../api-types/tokens.ts'
import type { listUsers, revokeUserToken, User } from '../../../api-types/users.ts'
import { call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { TableCard } from '../../components/table-card.tsx'
import { Time } from '../../components/time.tsx'
import { WarningList } from '../../components/warning-list.tsx'
import { href } from '../../location.ts'
import type { PageProps } from '../../page-route.ts'
import { AUDIT_COLUMNS } from '../audit/audit-log.tsx'
import { ConfirmButton } from '../components/confirm-button.tsx'
import { TokenExpiry } from '../components/token-use.tsx'
import { Grants } from './grants.tsx'
import { LinkDialog, LocalUserActions, type UserChange } from './local-users.tsx'
import { RoleSummary } from './rights-fields.tsx'
import { useTokenActions } from './tokens.tsx'
import { UserActions } from './user-actions.tsx'
import { UserStatus } from './users.tsx'

const CRUMBS = [{ label: 'Users', href: '/access/users' }]

/** Number of audit entries shown. The audit log has the rest. */
const RECENT_ENTRIES = 20

/** Shows a user's grants, tokens and activity. The activity remains after the user is removed. */
export function UserPage({ params }: PageProps<'name'>) {
  const name = params.name.toLowerCase()
  const listed = useLoad((signal) => call<typeof listUsers>('GET', '/users', { signal }), [])
  const user = listed.value?.users.find((each) => each.name === name)
  const [{ invitation, warnings }, setChange] = useState<UserChange>({})
  const onChange = (change: UserChange) => {
    setChange(change)
    listed.reload()
  }
  const actions = user && (
    <>
      {user.isLocal && <LocalUserActions user={user} onChange={onChange} />}
      <UserActions user={user} onChange={() => onChange({})} />
    </>
  )
  return (
    <Page
      title={name}
      crumbs={CRUMBS}
      status={user && <UserStatus user={user} />}
      description={user && <Membership user={user} />}
      actions={actions}
    >
      <WarningList warnings={warnings} />
      {invitation && <LinkDialog invitation={invitation} onClose={() => setChange({})} />}
      <Loaded from={listed}>
        {() =>
          user === undefined ? (
            <p class="verdict">There is no user {name}.</p>
          ) : (
            <>
              <Grants subjects={subjectsOf(user)} />
              <UserTokens user={user} onChange={listed.reload} />
            </>
          )
        }
      </Loaded>
      <Activity by={`user:${name}`} />
    </Page>
  )
}

/** Returns the subjects whose grants apply to the user. */
function subjectsOf({ name, groups }: User): string[] {
  return [`user:${name}`, ...groups.map((group) => `group:${group}`), 'authenticated', 'anonymous']
}

function Membership({ user: { groups, warning, signedInMs } }: { readonly user: User }) {
  return (
    <>
      {warning ? `Groups unknown: ${warning}.` : `Member of ${groups.join(', ') || 'no group'}.`}{' '}
      {signedInMs === 0 ? (
        'Has never signed in.'
      ) : (
        <>
          Last sign-in: <Time ms={signedInMs} />.
        </>
      )}
    </>
  )
}

const TOKEN_COLUMNS: readonly Column<Token>[] = [
  { title: 'Name', cell: ({ name }) => name },
  { title: 'Role', cell: (token) => (token.isLogin ? 'sign-in' : <RoleSummary of={token} />) },
  { title: 'Expires', cell: (token) => <TokenExpiry of={token} /> },
]

const LAST_USE_COLUMN: Column<Token> = {
  title: 'Last used',
  cell: ({ lastUsedMs }) => <Time ms={lastUsedMs} />,
}

function UserTokens({ user, onChange }: { readonly user: User; readonly onChange: () => void }) {
  const clusterActions = useTokenActions(onChange)
  const revoke = (token: string) =>
    call<typeof revokeUserToken>('DELETE', '/users/{name}/tokens/{token}', {
      params: { name: user.name, token },
    }).then(onChange)
  const personalActions: Column<Token> = {
    title: 'Actions',
    kind: 'actions',
    cell: ({ name }) => (
      <ConfirmButton verb="Revoke" subject={`token ${name}`} onConfirm={() => revoke(name)}>
        The token stops working immediately.
      </ConfirmButton>
    ),
  }
  return (
    <>
      {user.tokens.length === 0 && <p class="faint">No personal tokens.</p>}
      <TableCard
        title="Personal tokens"
        columns={[...TOKEN_COLUMNS, LAST_USE_COLUMN, personalActions]}
        rows={user.tokens}
        keyOf={({ name }) => name}
      />
      <TableCard
        title={`Cluster tokens created by ${user.name}`}
        columns={[...TOKEN_COLUMNS, LAST_USE_COLUMN, clusterActions.column]}
        rows={user.clusterTokens ?? []}
        keyOf={({ name }) => name}
      />
      {clusterActions.dialog}
    </>
  )
}

function Activity({ by }: { readonly by: string }) {
  const query = { by, count: `${RECENT_ENTRIES}` }
  const recent = useLoad(
    (signal) => call<typeof listAudit>('GET', '/audit', { query, signal }),
    [by],
  )
  return (
    <Card
      title="Activity"
      actions={<Link href={href`/audit?by=${by}`}>Open in the audit log</Link>}
    >
      <Loaded from={recent}>
        {({ entries, next }) => (
          <Table
            label="Activity"
            columns={AUDIT_COLUMNS}
            rows={entries.map((entry, index) => ({ ...entry, index }))}
            keyOf={({ index }) => `${index}`}
            empty={
              <p class="faint">
                {next === undefined
                  ? 'The audit log has no entries by this user.'
                  : 'No recent entries. Older entries have not been searched.'}
              </p>
            }
          />
        )}
      </Loaded>
    </Card>
  )
}
