import { useState } from 'preact/hooks'
import type { promoteCanary, rollBackBlueprint } from '../../../api-types/blueprints.ts'
import type { Sent } from '../../../api-types/endpoint.ts'
import { problemOf } from '../../api/api-error.ts'
import { call } from '../../api/client.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Checkbox, type FormValues } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { WarningList } from '../../components/warning-list.tsx'
import { PlanButton } from '../components/plan-button.tsx'

type RolloutProps = { readonly name: string; readonly onChange: () => void }

function rollBack(name: string, body: Sent<typeof rollBackBlueprint, 'body'>) {
  return call<typeof rollBackBlueprint>('POST', '/blueprints/{name}/rollback', {
    params: { name },
    body,
  })
}

type RollBackProps = RolloutProps & { readonly revision?: number; readonly text?: string }

/**
 * Renders a button that rolls back to `revision`. By default it stops the canary, or else returns
 * to the previous healthy revision.
 */
export function RollBackButton({ name, revision, text = 'Roll back', onChange }: RollBackProps) {
  const [isBlocked, setBlocked] = useState(false)
  const confirm = async (plan: string | undefined, values: FormValues) => {
    const allowBlocked = values.isChecked('allowBlocked') || undefined
    const { slices } = await rollBack(name, { revision, allowBlocked, plan }).catch((cause) => {
      if (problemOf(cause).kind === 'blocked') setBlocked(true)
      throw cause
    })
    setBlocked(false)
    toast(`Rolling back to ${artifactsOf(slices)}.`)
    onChange()
  }
  const label = `${text} ${revision === undefined ? name : `to revision ${revision}`}`
  return (
    <PlanButton
      text={text}
      kind={revision === undefined ? 'plain' : 'quiet'}
      label={text === 'Roll back' ? label : undefined}
      title={`${label}?`}
      submit={text}
      preview={() => rollBack(name, { revision, allowBlocked: true, dryRun: true })}
      onConfirm={confirm}
    >
      {({ targetRevision, slices, stopsCanary, notes }) => (
        <>
          <p class="breakable">
            Revision {targetRevision} ({artifactsOf(slices)}){' '}
            {stopsCanary
              ? 'gets all requests again, and the canary instances stop.'
              : 'is applied as a new revision, and replaces the instances gradually.'}
          </p>
          <WarningList warnings={notes} />
          {isBlocked && <Checkbox name="allowBlocked" label="Run the blocked jars anyway" />}
        </>
      )}
    </PlanButton>
  )
}

function artifactsOf(slices: readonly { readonly artifact: string }[]): string {
  return slices.map(({ artifact }) => artifact).join(', ')
}

export function CanaryButtons({ name, onChange }: RolloutProps) {
  const promote = () =>
    call<typeof promoteCanary>('POST', '/blueprints/{name}/promote', { params: { name } }).then(
      onChange,
    )
  return (
    <>
      <RollBackButton name={name} text="Stop canary" onChange={onChange} />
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
