import type { promoteCanary, rollBackBlueprint } from '../../../api-types/blueprints.ts'
import { call } from '../../api/client.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { toast } from '../../components/toast.tsx'
import { ConfirmButton } from '../components/confirm-button.tsx'

type RolloutProps = { readonly name: string; readonly onChange: () => void }

function rollBack(name: string, revision?: number) {
  return call<typeof rollBackBlueprint>('POST', '/blueprints/{name}/rollback', {
    params: { name },
    body: { revision },
  })
}

/**
 * Renders a button that rolls back to `revision`, or by default to the previous healthy revision.
 */
export function RollBackButton({
  name,
  revision,
  onChange,
}: RolloutProps & { readonly revision?: number }) {
  const confirm = async () => {
    const { slices, notes = [] } = await rollBack(name, revision)
    const artifacts = slices.map(({ artifact }) => artifact).join(', ')
    toast([`Rolling back to ${artifacts}.`, ...notes].join(' Note: '))
    onChange()
  }
  return (
    <ConfirmButton
      verb="Roll back"
      subject={revision === undefined ? name : `to revision ${revision}`}
      kind={revision === undefined ? 'plain' : 'quiet'}
      onConfirm={confirm}
    >
      {revision === undefined ? 'The previous healthy version' : `Revision ${revision}`} is applied
      as a new revision, and replaces the instances gradually.
    </ConfirmButton>
  )
}

export function CanaryButtons({ name, onChange }: RolloutProps) {
  const promote = () =>
    call<typeof promoteCanary>('POST', '/blueprints/{name}/promote', { params: { name } }).then(
      onChange,
    )
  return (
    <>
      <DialogButton
        text="Stop canary"
        title={`Stop the canary of ${name}?`}
        submit="Stop canary"
        isDangerous
        onSubmit={() => rollBack(name).then(onChange)}
      >
        <p>The canary instances stop, and the current version gets all requests again.</p>
      </DialogButton>
      <DialogButton
        text="Promote"
        title={`Promote the canary of ${name}?`}
        submit="Promote"
        onSubmit={promote}
      >
        <p>The canary gradually replaces the current version and receives all requests.</p>
      </DialogButton>
    </>
  )
}
