import type {
  addTrustRule,
  listTrustRules,
  removeTrustRule,
  TrustRule,
} from '../../../api-types/trust.ts'
import { call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Empty, Loaded } from '../../components/feedback.tsx'
import { Field, type FormValues, TextArea } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { WarningList } from '../../components/warning-list.tsx'
import { NODE_URL } from '../../location.ts'
import { ConfirmButton } from '../components/confirm-button.tsx'
import { RoleFields, RoleSummary, roleOf, roleQueryOf } from './rights-fields.tsx'

export function TrustRules() {
  const listed = useLoad((signal) => call<typeof listTrustRules>('GET', '/trust', { signal }), [])
  const add = (values: FormValues) =>
    call<typeof addTrustRule>('POST', '/trust', {
      query: roleQueryOf(values),
      body: ruleOf(values),
    }).then(listed.reload)
  const remove = (name: string) =>
    call<typeof removeTrustRule>('DELETE', '/trust/{name}', { params: { name } }).then(
      listed.reload,
    )
  const actions: Column<TrustRule> = {
    title: 'Actions',
    kind: 'actions',
    cell: ({ name }) => (
      <ConfirmButton verb="Remove" subject={`trust rule ${name}`} onConfirm={() => remove(name)}>
        CI jobs that use this rule lose access immediately, and its grants are removed.
      </ConfirmButton>
    ),
  }
  const addButton = (
    <DialogButton
      text="Add trust rule"
      kind="primary"
      icon="plus"
      title="Add a trust rule"
      isWide
      submit="Add"
      onSubmit={add}
    >
      <div class="fields">
        <Field name="name" label="Name" required hint="Lowercase letters, digits, - and _." />
        <Field name="issuer" label="Issuer" required placeholder="https://ci.example.com" />
        <Field
          name="audience"
          label="Audience"
          required
          defaultValue={NODE_URL}
          hint="The audience that CI jobs specify when they request an OIDC token."
        />
      </div>
      <TextArea
        name="claims"
        label="Claims"
        rows={3}
        required
        placeholder="project_path=acme/shop"
        hint="One name=value per line. All claims must match; * matches any text."
      />
      <div class="fields">
        <RoleFields />
      </div>
    </DialogButton>
  )
  return (
    <Card title="Trust rules" actions={addButton}>
      {listed.value?.warnings?.map(({ rule, text }) => (
        <WarningList key={rule} warnings={[text]} />
      ))}
      <Loaded from={listed}>
        {({ rules }) => (
          <Table
            label="Trust rules"
            columns={[...COLUMNS, actions]}
            rows={rules}
            keyOf={({ name }) => name}
            empty={
              <Empty title="No trust rules yet">
                Add a rule to let CI jobs deploy with their own OIDC token instead of a stored
                secret.
              </Empty>
            }
          />
        )}
      </Loaded>
    </Card>
  )
}

function ruleOf(values: FormValues): TrustRule {
  const { text } = values
  const claims = new Map<string, string>()
  for (const line of text('claims').split(/\s*\n\s*/)) {
    const [, name, value] = /^([^=]+?)\s*=\s*(.+)$/.exec(line) ?? []
    if (name === undefined || value === undefined)
      throw new Error(`The claim “${line}” must have the form name=value.`)
    if (claims.has(name))
      throw new Error(
        `The claim ${name} is specified twice. To allow several values, use * or create two rules.`,
      )
    claims.set(name, value)
  }
  const rule = { name: text('name'), issuer: text('issuer'), audience: text('audience') }
  return { ...rule, claims: Object.fromEntries(claims), ...roleOf(values) }
}

const COLUMNS: readonly Column<TrustRule>[] = [
  { title: 'Name', cell: ({ name }) => name },
  { title: 'Role', cell: (rule) => <RoleSummary of={rule} /> },
  {
    title: 'Issuer',
    isOptional: true,
    cell: ({ issuer, audience }) => (
      <div class="breakable">
        {issuer}
        <div class="faint small">for {audience}</div>
      </div>
    ),
  },
  {
    title: 'Claims',
    isOptional: true,
    cell: ({ claims }) =>
      Object.entries(claims).map(([name, value]) => (
        <div key={name} class="mono breakable">
          {name}={value}
        </div>
      )),
  },
]
