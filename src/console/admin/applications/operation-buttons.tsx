import type {
  restartBlueprint,
  SliceSummary,
  scaleBlueprint,
} from '../../../api-types/blueprints.ts'
import { call } from '../../api/client.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Field, type FormValues } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { ConfirmButton } from '../components/confirm-button.tsx'

type OperationProps = { readonly name: string; readonly onChange: () => void }

/** Renders a button that restarts one slice or the whole application. */
export function RestartButton({
  name,
  slice,
  onChange,
}: OperationProps & { readonly slice?: string }) {
  const subject = slice === undefined ? name : `slice ${slice}`
  const restart = async () => {
    await call<typeof restartBlueprint>('POST', '/blueprints/{name}/restart', {
      params: { name },
      body: { slice },
    })
    toast(`Restarting ${subject}.`)
    onChange()
  }
  return (
    <ConfirmButton
      verb="Restart"
      subject={subject}
      kind={slice === undefined ? 'plain' : 'quiet'}
      onConfirm={restart}
    >
      New instances replace the running instances gradually, with the same jars and secret values.
      Singletons and instances with a data directory are stopped before their replacements start.
    </ConfirmButton>
  )
}

export function ScaleButton({
  name,
  slice,
  onChange,
}: OperationProps & { readonly slice: SliceSummary }) {
  const scale = async ({ text }: FormValues) => {
    const body = { slice: slice.name, instances: Number(text('instances')) }
    await call<typeof scaleBlueprint>('POST', '/blueprints/{name}/scale', {
      params: { name },
      body,
    })
    toast(`Scaling ${slice.name} to ${body.instances}.`)
    onChange()
  }
  const title = `Scale slice ${slice.name}`
  return (
    <DialogButton
      text="Scale"
      kind="quiet"
      label={title}
      title={title}
      submit="Scale"
      onSubmit={scale}
    >
      <Field
        label="Instances"
        name="instances"
        type="number"
        min={0}
        max={100}
        required
        defaultValue={`${slice.wanted}`}
        hint="Enter 0 to pause the slice. The next update resets the count to the value in the blueprint, but a rollback keeps it."
      />
    </DialogButton>
  )
}
