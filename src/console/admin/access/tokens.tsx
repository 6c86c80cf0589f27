import { useState } from 'preact/hooks'
import type {
  createToken,
  listTokens,
  revokeToken,
  rotateToken,
  rotateTokenWithOverlap,
  Token,
} from '../../../api-types/tokens.ts'
import { CLUSTER_TOKEN_NOTE, limitedReadingNote } from '../../../safeguards/credentials.ts'
import { type ApiResponse, call } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Empty, Loaded } from '../../components/feedback.tsx'
import { Field, type FormValues, Select } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { WarningList } from '../../components/warning-list.tsx'
import { ConfirmButton } from '../components/confirm-button.tsx'
import { RotateButton } from '../components/rotate-button.tsx'
import { SecretDialog } from '../components/secret-dialog.tsx'
import { TokenExpiry, TokenUse } from '../components/token-use.tsx'
import { useLockoutReview } from './lockout.ts'
import { RoleFields, RoleSummary, roleOf, roleQueryOf } from './rights-fields.tsx'

const LIFETIMES = [
  { value: '', label: 'Never' },
  ...[1, 30, 90, 365].map((days) => ({
    value: `${days * 86_400_000}`,
    label: days === 1 ? 'In a day' : `In ${days} days`,
  })),
]

/**
 * Returns the table column that rotates and revokes cluster tokens, and the dialog that shows a
 * rotated token's new secret.
 */
export function useTokenActions(onChange: () => void) {
  const review = useLockoutReview()
  const session = useSession()
  const [rotated, setRotated] = useState<ApiResponse<typeof rotateToken>>()
  const rotate = async (name: string, overlapMs: number) => {
    const params = { name }
    setRotated(
      await (overlapMs === 0
        ? call<typeof rotateToken>('POST', '/tokens/{name}/rotate', { params })
        : call<typeof rotateTokenWithOverlap>('POST', '/tokens/{name}/rotate-with-overlap', {
            params,
            body: { overlapMs },
          })),
    )
    onChange()
  }
  const revoke = (name: string) =>
    call<typeof revokeToken>('DELETE', '/tokens/{name}', { params: { name } }).then(onChange)
  // Rotating this browser's token would end the session, and close the dialog with the new secret.
  const canRotate = ({ name, userName }: Token) => name !== session.name && userName === undefined
  const column: Column<Token> = {
    title: 'Actions',
    kind: 'actions',
    cell: (token) => (
      <>
        {canRotate(token) && (
          <RotateButton token={token} onConfirm={(overlapMs) => rotate(token.name, overlapMs)} />
        )}
        <ConfirmButton
          verb="Revoke"
          subject={`token ${token.name}`}
          review={() => review({ kind: 'revoke-token', name: token.name })}
          onConfirm={() => revoke(token.name)}
        >
          The token stops working immediately, and its grants are removed.{' '}
          <TokenUse lastUsedMs={token.lastUsedMs} />
        </ConfirmButton>
      </>
    ),
  }
  const dialog = rotated && (
    <SecretDialog
      title={`Token ${rotated.name}`}
      secret={rotated.token}
      onClose={() => setRotated(undefined)}
    />
  )
  return { column, dialog }
}

/** Lists and manages cluster tokens. Personal tokens are listed with their users. */
export function Tokens() {
  const listed = useLoad((signal) => call<typeof listTokens>('GET', '/tokens', { signal }), [])
  const actions = useTokenActions(listed.reload)
  const [created, setCreated] = useState<ApiResponse<typeof createToken>>()
  const create = async (values: FormValues) => {
    const lifetimeMs = Number(values.text('lifetimeMs')) || undefined
    const body = { name: values.text('name'), lifetimeMs, ...roleOf(values) }
    const query = roleQueryOf(values)
    setCreated(await call<typeof createToken>('POST', '/tokens', { query, body }))
    listed.reload()
  }
  const createButton = (
    <DialogButton
      text="Create token"
      kind="primary"
      icon="plus"
      title="Create a token"
      submit="Create"
      onSubmit={create}
    >
      <Field name="name" label="Name" required hint="Lowercase letters, digits, - and _." />
      <RoleFields />
      <Select name="lifetimeMs" label="Expires" options={LIFETIMES} />
    </DialogButton>
  )
  return (
    <Card title="Tokens" actions={createButton}>
      {actions.dialog}
      {created && (
        <SecretDialog
          title={`Token ${created.name}`}
          secret={created.token}
          onClose={() => setCreated(undefined)}
        >
          <p>{CLUSTER_TOKEN_NOTE}</p>
          <WarningList warnings={[created.warning, limitedReadingNote(created)]} />
        </SecretDialog>
      )}
      <Loaded from={listed}>
        {({ tokens }) => (
          <Table
            label="Tokens"
            columns={[...COLUMNS, actions.column]}
            rows={tokens}
            keyOf={({ name }) => name}
            empty={
              <Empty title="No tokens yet">
                Create a token for each build server or script, with only the permissions that it
                needs.
              </Empty>
            }
          />
        )}
      </Loaded>
    </Card>
  )
}

const COLUMNS: readonly Column<Token>[] = [
  { title: 'Name', sortBy: ({ name }) => name, cell: ({ name }) => name },
  { title: 'Role', sortBy: ({ role }) => role, cell: (token) => <RoleSummary of={token} /> },
  {
    title: 'Created',
    isOptional: true,
    sortBy: (token) => token.createdMs ?? 0,
    cell: (token) => <Time ms={token.createdMs} />,
  },
  {
    title: 'Created by',
    isOptional: true,
    sortBy: (token) => token.createdBy ?? '',
    cell: ({ createdBy }) => createdBy ?? <span class="faint">unknown</span>,
  },
  {
    title: 'Last used',
    isOptional: true,
    sortBy: (token) => token.lastUsedMs ?? 0,
    cell: (token) => <Time ms={token.lastUsedMs} />,
  },
  { title: 'Expires', isOptional: true, cell: (token) => <TokenExpiry of={token} /> },
]
