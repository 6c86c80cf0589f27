import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type { listUsers, User } from '../../../api-types/users.ts'
import { call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { WarningList } from '../../components/warning-list.tsx'
import { showCount } from '../../format.ts'
import { href } from '../../location.ts'
import { REGULARLY } from '../refresh.ts'
import { FirstGrantDialog } from './first-grant.tsx'
import { AddUser, LinkDialog, LocalUserActions, type UserChange } from './local-users.tsx'
import { UserActions } from './user-actions.tsx'

export function Users() {
  const listed = useLoad(
    (signal) => call<typeof listUsers>('GET', '/users', { signal }),
    [],
    REGULARLY,
  )
  const [{ invitation, warnings, ungranted }, setChange] = useState<UserChange>({})
  const onChange = (change: UserChange) => {
    setChange(change)
    listed.reload()
  }
  const actions: Column<User> = {
    title: 'Actions',
    kind: 'actions',
    cell: (user) => (
      <>
        {user.isLocal && <LocalUserActions user={user} onChange={onChange} />}
        <UserActions user={user} onChange={() => onChange({})} />
      </>
    ),
  }
  return (
    <Card title="Users" actions={<AddUser onChange={onChange} />}>
      <WarningList warnings={[listed.value?.warning]} />
      <WarningList warnings={warnings} />
      {invitation && (
        <LinkDialog invitation={invitation} onClose={() => setChange({ warnings, ungranted })} />
      )}
      {!invitation && ungranted && (
        <FirstGrantDialog
          subject={ungranted}
          onGranted={(warnings) => setChange({ warnings })}
          // The dialog also closes after a grant, which has replaced the warnings by then.
          onClose={() => setChange((change) => ({ warnings: change.warnings }))}
        />
      )}
      <Loaded from={listed}>
        {({ users }) => (
          <Table
            label="Users"
            columns={[...COLUMNS, actions]}
            isStacked
            rows={users}
            keyOf={({ name }) => name}
            empty={NO_USERS}
          />
        )}
      </Loaded>
    </Card>
  )
}

const NO_USERS = (
  <Empty title="There are no users">
    Add a local user, or configure an OpenID Connect provider or an LDAP server in{' '}
    <code>aether.toml</code>. OpenID Connect and LDAP users appear after their first sign-in.
  </Empty>
)

export function UserStatus({ user }: { readonly user: User }) {
  const { isLocal, linkExpiresMs, leftMs, suspendedBecause, disabledMs, lockedUntilMs } = user
  return (
    <>
      {isLocal && <Badge>local</Badge>}
      {disabledMs !== undefined && <Badge tone="bad">disabled</Badge>}
      {lockedUntilMs !== undefined && <Badge tone="warning">locked</Badge>}
      {leftMs !== undefined && <Badge tone="warning">suspended</Badge>}
      {linkExpiresMs !== undefined && (
        <div class="faint small">
          No password yet{linkExpiresMs <= Date.now() && ', and the link has expired'}.
        </div>
      )}
      {suspendedBecause && <div class="faint small">Because {suspendedBecause}.</div>}
    </>
  )
}

const COLUMNS: readonly Column<User>[] = [
  {
    title: 'Name',
    sortBy: ({ name }) => name,
    cell: (user) => (
      <div class="row breakable">
        <p>
          <Link href={href`/access/users/${user.name}`}>{user.name}</Link>
        </p>
        <UserStatus user={user} />
      </div>
    ),
  },
  {
    title: 'Groups',
    cell: ({ groups, warning }) => (
      <div class="breakable">
        {groups.join(', ')}
        {warning && <div class="faint small">Groups unknown: {warning}.</div>}
      </div>
    ),
  },

  {
    title: 'Signed in',
    isOptional: true,
    sortBy: (user) => user.signedInMs,
    cell: (user) => <Time ms={user.signedInMs || undefined} />,
  },
  {
    title: 'Confirmed',
    isOptional: true,
    cell: (user) => <Time ms={user.isLocal ? undefined : user.confirmedMs} />,
  },
  { title: 'Tokens', cell: ({ tokens }) => showCount(tokens.length, 'token') },
]
