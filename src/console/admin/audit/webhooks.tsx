import { useState } from 'preact/hooks'
import type {
  addWebhook,
  listWebhooks,
  removeWebhook,
  testWebhook,
  WebhookStatus,
} from '../../../api-types/webhooks.ts'
import { type ApiResponse, call } from '../../api/client.ts'
import { useAction } from '../../api/use-action.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { DialogButton } from '../../components/dialog.tsx'
import { Badge, Empty, Loaded, ProblemNotice } from '../../components/feedback.tsx'
import { Checkbox, Field, type FormValues } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { toast } from '../../components/toast.tsx'
import { showNumber } from '../../format.ts'
import { ConfirmButton } from '../components/confirm-button.tsx'
import { SecretDialog } from '../components/secret-dialog.tsx'
import { REGULARLY } from '../refresh.ts'

export function Webhooks() {
  const listing = useLoad(
    (signal) => call<typeof listWebhooks>('GET', '/webhooks', { signal }),
    [],
    REGULARLY,
  )
  const [added, setAdded] = useState<ApiResponse<typeof addWebhook>>()
  const add = async ({ text, optional, isChecked }: FormValues) => {
    const events = (['deploy', 'delete', 'advisory'] as const).filter(isChecked)
    const scope = { events, repository: optional('repository'), groupId: optional('groupId') }
    const body = { name: text('name'), url: text('url'), ...scope }
    setAdded(await call<typeof addWebhook>('POST', '/webhooks', { body }))
    listing.reload()
  }
  const ping = useAction(async (name: string) => {
    const { delivered, error } = await call<typeof testWebhook>('POST', '/webhooks/{name}/test', {
      params: { name },
    })
    if (!delivered) throw new Error(`The ping to ${name} was not delivered: ${error}`)
    toast(`The ping to ${name} was delivered.`)
  })
  const remove = (name: string) =>
    call<typeof removeWebhook>('DELETE', '/webhooks/{name}', { params: { name } }).then(
      listing.reload,
    )
  const actions: Column<WebhookStatus> = {
    title: 'Actions',
    kind: 'actions',
    cell: ({ name }) => (
      <>
        <Button
          kind="quiet"
          label={`Ping ${name}`}
          isBusy={ping.isBusy}
          onClick={() => ping.run(name)}
        >
          Ping
        </Button>
        <ConfirmButton verb="Remove" subject={`webhook ${name}`} onConfirm={() => remove(name)}>
          Its pending deliveries are discarded.
        </ConfirmButton>
      </>
    ),
  }
  const addButton = (
    <DialogButton
      text="Add webhook"
      kind="primary"
      icon="plus"
      title="Add a webhook"
      submit="Add"
      onSubmit={add}
    >
      <Field name="name" label="Name" required hint="Lowercase letters, digits, - and _." />
      <Field name="url" label="URL" type="url" required />
      <Field name="repository" label="Repository" hint="Leave empty for all." />
      <Field name="groupId" label="Maven group" hint="Includes subgroups. Leave empty for all." />
      <Checkbox name="deploy" label="Send deploys" defaultChecked />
      <Checkbox name="delete" label="Send deletes" defaultChecked />
      <Checkbox
        name="advisory"
        label="Send new advisories for running applications or recent releases"
      />
    </DialogButton>
  )
  return (
    <Card title="Webhooks" actions={addButton}>
      {added && (
        <SecretDialog
          title={`Signing secret of ${added.name}`}
          secret={added.secret}
          onClose={() => setAdded(undefined)}
        />
      )}
      <ProblemNotice problem={ping.problem} />
      <Loaded from={listing}>
        {({ webhooks }) => (
          <Table
            label="Webhooks"
            columns={[...COLUMNS, actions]}
            rows={webhooks}
            keyOf={({ name }) => name}
            empty={
              <Empty title="No webhooks yet">
                Add a webhook to notify another system of each deploy, deletion or new advisory.
              </Empty>
            }
          />
        )}
      </Loaded>
    </Card>
  )
}

const COLUMNS: readonly Column<WebhookStatus>[] = [
  { title: 'Name', cell: ({ name }) => name },
  { title: 'Server', isOptional: true, cell: ({ origin }) => origin },
  {
    title: 'Events',
    isOptional: true,
    cell: ({ events, groupId, repository }) =>
      [events.join(', '), groupId && `of ${groupId}`, repository && `in ${repository}`]
        .filter(Boolean)
        .join(' '),
  },
  {
    title: 'Pending',
    kind: 'number',
    isOptional: true,
    cell: (webhook) => showNumber(webhook.pending),
  },
  {
    title: 'Last attempt',
    cell: ({ lastAttempt }) => (
      <>
        <Time ms={lastAttempt?.timeMs} /> {lastAttempt?.error && <Badge tone="bad">failed</Badge>}
        <div class="faint small breakable">{lastAttempt?.error}</div>
      </>
    ),
  },
]
