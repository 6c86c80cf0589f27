import { useState } from 'preact/hooks'
import { describeGranted, isRepositoryGrant } from '../../../api-types/any-grant.ts'
import type { AnyGrant, addGrant, listGrants, removeGrant } from '../../../api-types/grants.ts'
import { anonymousGrantWarning } from '../../../safeguards/anonymous-grant.ts'
import { isForArtifact } from '../../../slice/principal.ts'
import { call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import type { Warnings } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { toast } from '../../components/toast.tsx'
import { WarningList, warningsOf } from '../../components/warning-list.tsx'
import { ConfirmButton } from '../components/confirm-button.tsx'
import { useLockoutReview } from './lockout.ts'
import { GrantFields, grantOf } from './rights-fields.tsx'
import { ViewerButton } from './viewer-button.tsx'

type Props = {
  /** Limits the list to these subjects. Only grants to the first can be added and revoked. */
  readonly subjects?: readonly string[]
}

export function Grants({ subjects }: Props) {
  const isShown = ({ subject }: AnyGrant) => subjects?.includes(subject) ?? true
  const isEditable = ({ subject }: Pick<AnyGrant, 'subject'>) =>
    subjects === undefined || subject === subjects[0]
  const listed = useLoad((signal) => call<typeof listGrants>('GET', '/grants', { signal }), [])
  const [warnings, setWarnings] = useState<Warnings>()
  const review = useLockoutReview()
  const add = async (body: AnyGrant) => {
    const { grant, isNew, ...response } = await call<typeof addGrant>('POST', '/grants', { body })
    toast(`${grant.subject} ${isNew ? 'may now' : 'already could'} ${describeGranted(grant)}.`)
    setWarnings(warningsOf(response))
    listed.reload()
  }
  const revoke = (query: AnyGrant) =>
    call<typeof removeGrant>('DELETE', '/grants', { query }).then(listed.reload)
  const actions: Column<AnyGrant> = {
    title: 'Actions',
    kind: 'actions',
    cell: (grant) =>
      isEditable(grant) && (
        <ConfirmButton
          verb="Revoke"
          subject={`the grant to ${grant.subject}`}
          review={() =>
            review({ kind: 'revoke-grants', grants: [grant].filter(isRepositoryGrant) })
          }
          onConfirm={() => revoke(grant)}
        >
          {grant.subject} will no longer be able to {describeGranted(grant)}, unless another grant
          or role allows it.
        </ConfirmButton>
      ),
  }
  const addButton = (
    <DialogButton
      text="Add grant"
      kind="primary"
      icon="plus"
      title="Add a grant"
      submit="Grant"
      review={async (values) => [anonymousGrantWarning(grantOf(values))]}
      onSubmit={(values) => add(grantOf(values))}
    >
      <GrantFields subject={subjects?.[0]} />
      <p class="faint small">
        If you limit a grant to specific artifacts, builds need a separate read grant to download
        any other artifacts.
      </p>
    </DialogButton>
  )
  return (
    <Card
      title="Grants"
      actions={
        <>
          <ViewerButton subject={subjects?.[0]} onGrant={add} />
          {addButton}
        </>
      }
    >
      <WarningList warnings={warnings} />
      <Loaded from={listed}>
        {({ grants, artifactGrants = [], viewGrants = [] }) => (
          <Table
            label="Grants"
            columns={[...COLUMNS, actions]}
            rows={[...grants, ...artifactGrants, ...viewGrants].filter(isShown)}
            keyOf={(grant) => `${grant.subject} ${describeGranted(grant)}`}
            empty={
              <Empty title="No grants yet">
                Add a grant to let a team or user read or deploy specific artifacts.
              </Empty>
            }
          />
        )}
      </Loaded>
    </Card>
  )
}

const COLUMNS: readonly Column<AnyGrant>[] = [
  { title: 'Who', sortBy: ({ subject }) => subject, cell: ({ subject }) => subject },
  {
    title: 'Permission',
    sortBy: describeGranted,
    cell: ({ action, groupId = 'everything', repository, blueprint }) => (
      <div class="breakable">
        <Badge tone={action === 'administer' ? 'warning' : 'neutral'}>{action}</Badge>{' '}
        {blueprint ? `the application ${blueprint}` : groupId}
        {isForArtifact({ groupId }) && <span class="faint"> (only this artifact)</span>}
        {repository && <span class="faint"> in {repository}</span>}
      </div>
    ),
  },
]
