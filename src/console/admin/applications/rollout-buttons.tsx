import { useState } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import type {
  deleteBlueprint,
  getBlueprint,
  promoteCanary,
  Revision,
  rollBackBlueprint,
} from '../../../api-types/blueprints.ts'
import type { Sent } from '../../../api-types/endpoint.ts'
import { problemOf } from '../../api/api-error.ts'
import { call } from '../../api/client.ts'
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
            Revision {targetRevision} ({slices.map(showSlice).join(', ')}){' '}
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

export function showSlice({ instances, artifact }: Revision['slices'][number]): string {
  return `${instances} × ${artifact}`
}

function artifactsOf(slices: readonly { readonly artifact: string }[]): string {
  return slices.map(({ artifact }) => artifact).join(', ')
}

/** Loads what a promotion or deletion would affect, without the figures that keep changing. */
async function previewVersions(name: string) {
  const status = await call<typeof getBlueprint>('GET', '/blueprints/{name}', { params: { name } })
  const { plan, historyRevision = status.revision, slices, canary } = status
  return {
    plan,
    current: `revision ${historyRevision} (${artifactsOf(slices)})`,
    canary: canary && `revision ${canary.revision} (${artifactsOf(canary.slices)})`,
  }
}

export function CanaryButtons({ name, onChange }: RolloutProps) {
  const promote = async (plan: string | undefined) => {
    const request = { params: { name }, query: { plan } }
    await call<typeof promoteCanary>('POST', '/blueprints/{name}/promote', request)
    onChange()
  }
  return (
    <>
      <RollBackButton name={name} text="Stop canary" onChange={onChange} />
      <PlanButton
        text="Promote"
        title={`Promote the canary of ${name}?`}
        submit="Promote"
        isDangerous={false}
        preview={() => previewVersions(name)}
        onConfirm={promote}
      >
        {({ current, canary }) => (
          <p class="breakable">
            {canary
              ? `The canary, ${canary}, gradually replaces ${current} and receives all requests.`
              : 'There is no canary any more.'}
          </p>
        )}
      </PlanButton>
    </>
  )
}

export function DeleteButton({ name }: { readonly name: string }) {
  const [, navigate] = useLocation()
  const remove = async (plan: string | undefined, { isChecked }: FormValues) => {
    const query = { data: `${isChecked('data')}`, plan }
    await call<typeof deleteBlueprint>('DELETE', '/blueprints/{name}', { params: { name }, query })
    toast(`Deleted ${name}. Its instances are stopping.`)
    navigate('/applications')
  }
  return (
    <PlanButton
      text="Delete"
      title={`Delete ${name}?`}
      submit="Delete"
      preview={() => previewVersions(name)}
      onConfirm={remove}
    >
      {({ current, canary }) => (
        <>
          <p class="breakable">
            All instances of {current} {canary && `and of the canary, ${canary}, `}stop, and its
            routes no longer respond. Its jars stay in the repository.
          </p>
          <Checkbox name="data" label="Also delete all its data permanently" />
        </>
      )}
    </PlanButton>
  )
}
