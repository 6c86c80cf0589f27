import { useState } from 'preact/hooks'
import { describeView } from '../../../api-types/any-grant.ts'
import type { checkAccess, Grant } from '../../../api-types/grants.ts'
import { describePermission } from '../../../slice/principal.ts'
import { type ApiResponse, call } from '../../api/client.ts'
import { Notice } from '../../components/feedback.tsx'
import { Form, type FormValues } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { WarningList } from '../../components/warning-list.tsx'
import { GrantFields, grantOf } from './rights-fields.tsx'

type CheckResult = ApiResponse<typeof checkAccess> & { readonly question: Grant }

/** Form that checks whether a subject has a permission, and explains the result. */
export function AccessCheck() {
  const [checked, setChecked] = useState<CheckResult>()
  const check = async (values: FormValues) => {
    const question = grantOf(values)
    setChecked(undefined)
    const response = await call<typeof checkAccess>('GET', '/access', { query: question })
    setChecked({ question, ...response })
  }
  return (
    <>
      <Card title="Check a permission">
        <Form submit="Check" onSubmit={check}>
          <GrantFields withGroups />
        </Form>
      </Card>
      {checked && <Explanation checked={checked} />}
    </>
  )
}

function Explanation({ checked }: { readonly checked: CheckResult }) {
  const { question, decisions, permissions, artifactPermissions = [], note, warning } = checked
  const rows = [
    ...[...permissions, ...artifactPermissions].map((it) => ({
      ...it,
      text: describePermission(it),
    })),
    ...(checked.views ?? []).map((it) => ({ ...it, text: describeView(it.blueprint) })),
  ]
  return (
    <>
      <WarningList warnings={[warning]} />
      {decisions.map(({ repository, by }) => {
        const permission = describePermission({ ...question, repository })
        return (
          <Notice key={permission} tone={by ? 'good' : 'warning'}>
            <strong>
              {question.subject} {by ? 'may' : 'may not'} {permission}
            </strong>
            {by ? `, allowed by ${by.source}.` : '.'}
          </Notice>
        )
      })}
      <Card title={`All permissions of ${question.subject}`}>
        {note && <p class="faint">{note}</p>}
        <Table
          label="Permissions"
          columns={COLUMNS}
          rows={rows}
          keyOf={({ text, source }) => `${text} ${source}`}
          empty={<p>No permissions. Add a grant to give access.</p>}
        />
      </Card>
    </>
  )
}

const COLUMNS: readonly Column<{ readonly text: string; readonly source: string }>[] = [
  { title: 'Permission', cell: ({ text }) => text },
  { title: 'Source', cell: ({ source }) => source },
]
