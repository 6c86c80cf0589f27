import type { deleteSecret, listSecrets } from '../../../api-types/secrets.ts'
import { type ApiResponse, call, request } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Empty, Loaded } from '../../components/feedback.tsx'
import { Field, type FormValues } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { href } from '../../location.ts'
import { ConfirmButton } from '../components/confirm-button.tsx'

type Secret = ApiResponse<typeof deleteSecret>

/**
 * Lists and manages secrets by name. Their values cannot be shown, because the secrets endpoints do
 * not return them.
 */
export function SecretsCard() {
  const listing = useLoad((signal) => call<typeof listSecrets>('GET', '/secrets', { signal }), [])
  const set = ({ text, exact }: FormValues) =>
    request(href`/api/v1/secrets/${text('name')}`, { method: 'PUT', body: exact('value') }).then(
      listing.reload,
    )
  const remove = (name: string) =>
    call<typeof deleteSecret>('DELETE', '/secrets/{name}', { params: { name } }).then(
      listing.reload,
    )
  const columns: readonly Column<Secret>[] = [
    { title: 'Name', cell: ({ name }) => <code>{name}</code> },
    { title: 'Changed', cell: ({ changedMs }) => <Time ms={changedMs} /> },
    {
      title: 'Old value used by',
      cell: ({ oldValues = [] }) =>
        oldValues.map(({ blueprint, revision }) => `${blueprint} revision ${revision}`).join(', '),
    },
    {
      title: 'Actions',
      kind: 'actions',
      cell: ({ name }) => (
        <ConfirmButton verb="Delete" subject={`secret ${name}`} onConfirm={() => remove(name)}>
          Its value cannot be restored.
        </ConfirmButton>
      ),
    },
  ]
  const setButton = (
    <DialogButton text="Set secret" title="Set a secret" submit="Set" onSubmit={set}>
      <Field
        name="name"
        label="Name"
        required
        hint="Replaces any existing secret with this name."
      />
      <Field
        name="value"
        label="Value"
        type="password"
        autocomplete="new-password"
        required
        hint="Instances get the new value when their blueprint is next applied."
      />
    </DialogButton>
  )
  return (
    <Card title="Secrets" actions={setButton}>
      <Loaded from={listing}>
        {({ secrets }) => (
          <Table
            label="Secrets"
            columns={columns}
            rows={secrets}
            keyOf={({ name }) => name}
            rowsMax={20}
            empty={
              <Empty title="No secrets">
                Set a secret to use it in a blueprint as <code>"secret:name"</code>.
              </Empty>
            }
          />
        )}
      </Loaded>
    </Card>
  )
}
