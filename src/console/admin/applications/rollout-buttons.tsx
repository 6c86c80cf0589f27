import { useState } from 'preact/hooks'
import type { promoteCanary, rollBackBlueprint } from '../../../api-types/blueprints.ts'
import { problemOf } from '../../api/api-error.ts'
import { call } from '../../api/client.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Checkbox, type FormValues } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { ConfirmButton } from '../components/confirm-button.tsx'

type RolloutProps = { readonly name: string; readonly onChange: () => void }

function rollBack(name: string, revision?: number, allowBlocked?: true) {
  return call<typeof rollBackBlueprint>('POST', '/blueprints/{name}/rollback', {
    params: { name },
    body: { revision, allowBlocked },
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
  const [isBlocked, setBlocked] = useState(false)
  const confirm = async (values: FormValues) => {
    const allowBlocked = values.isChecked('allowBlocked') || undefined
    const { slices, notes = [] } = await rollBack(name, revision, allowBlocked).catch((cause) => {
      if (problemOf(cause).kind === 'blocked') setBlocked(true)
      throw cause
    })
    setBlocked(false)
    const artifacts = slices.map(({ artifact }) => artifact).join(', ')
    toast([`Rolling back to ${artifacts}.`, ...notes].join(' Note: '))
    onChange()
  }
  return (
    <ConfirmButton
      verb="Roll back"
      subject={revision === undefined ? name : `to revision ${revision}`}
      kind={revision === undefined ? 'plain' : 'quiet'}
      fields={isBlocked && <Checkbox name="allowBlocked" label="Run the blocked jars anyway" />}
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
