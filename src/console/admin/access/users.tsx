import type { listUsers, removeUser, User } from '../../../api-types/users.ts'
import { call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { showNumber } from '../../format.ts'
import { ConfirmButton } from '../components/confirm-button.tsx'
import { Warning } from './warning.tsx'

export function Users() {
  const listed = useLoad((signal) => call<typeof listUsers>('GET', '/users', { signal }), [])
  const remove = (name: string) =>
    call<typeof removeUser>('DELETE', '/users/{name}', { params: { name } }).then(listed.reload)
  const actions: Column<User> = {
    title: 'Actions',
    kind: 'actions',
    cell: ({ name }) => (
      <ConfirmButton verb="Remove" subject={`user ${name}`} onConfirm={() => remove(name)}>
        Their tokens end and their grants are removed. They can sign in again for as long as the
        identity provider accepts them.
      </ConfirmButton>
    ),
  }
  return (
    <Card title="Users">
      <Warning text={listed.value?.warning} />
      <Loaded from={listed}>
        {({ users }) => (
          <Table
            label="Users"
            columns={[...COLUMNS, actions]}
            rows={users}
            keyOf={({ name }) => name}
            empty={NO_USER}
          />
        )}
      </Loaded>
    </Card>
  )
}

const NO_USER = (
  <Empty title="Nobody has signed in yet">
    People appear here with their first sign-in, once <code>aether.toml</code> names an OpenID
    Connect provider or an LDAP server.
  </Empty>
)

const COLUMNS: readonly Column<User>[] = [
  {
    title: 'Name',
    sortBy: ({ name }) => name,
    cell: ({ name, leftMs, suspendedBecause }) => (
      <div class="breakable">
        {name} {leftMs !== undefined && <Badge tone="warning">suspended</Badge>}
        {suspendedBecause && <div class="faint small">Because {suspendedBecause}.</div>}
      </div>
    ),
  },
  {
    title: 'Groups',
    cell: ({ groups, warning }) => (
      <div class="breakable">
        {groups.join(', ')}
        {warning && <div class="faint small">Not known: {warning}.</div>}
      </div>
    ),
  },
  { title: 'Tokens', kind: 'number', isOptional: true, cell: (it) => showNumber(it.tokens.length) },
  {
    title: 'Signed in',
    isOptional: true,
    sortBy: (it) => it.signedInMs,
    cell: (it) => <Time ms={it.signedInMs} />,
  },
  { title: 'Confirmed', isOptional: true, cell: (it) => <Time ms={it.confirmedMs} /> },
]
