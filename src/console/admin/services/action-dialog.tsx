import { useState } from 'preact/hooks'
import type { AdminMethodInfo, AdminSpec } from '../../../slice/index.ts'
import type { PanelAction } from '../../../slice/service/index.ts'
import { callService } from '../../api/client.ts'
import { Dialog } from '../../components/dialog.tsx'
import { Checkbox, Field, Form, type FormValues, Select, TextArea } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { BrowsedAnswer } from './browsed-answer.tsx'
import { PanelAnswer } from './panel-answer.tsx'
import { enteredValue, fill, fixedInput, type InputField, openFields } from './panel-values.ts'

export type ChosenAction = {
  readonly action: PanelAction
  readonly method: AdminMethodInfo
  /** As it was when the button was pressed: the table goes on changing behind the dialog. */
  readonly row: unknown
}

type ActionProps = ChosenAction & {
  readonly service: string
  readonly onChange: () => void
  readonly onClose: () => void
}

/** Asks for the rest of an action's input or for a confirmation, calls it, and shows its answer. */
export function ActionDialog({ service, action, method, row, onChange, onClose }: ActionProps) {
  const [answer, setAnswer] = useState<unknown>()
  const { label, confirm } = action
  const fields = openFields(action, method.input)
  const fixed = fixedInput(action, row)
  const showsAnswer = action.figures !== undefined || action.rows !== undefined
  const invoke = (input: object, signal?: AbortSignal) =>
    callService<AdminSpec>(service, method.name, { ...input, ...fixed }, signal)
  const submit = async (values: FormValues) => {
    const entered = fields.map((field) => {
      const { name, kind } = field
      return [
        name,
        kind === 'boolean' ? values.isChecked(name) : enteredValue(field, values.text(name)),
      ]
    })
    setAnswer(await invoke(Object.fromEntries(entered)))
    onChange()
    if (showsAnswer) return
    toast(`${label}: done.`)
    onClose()
  }
  const subject = Object.values(fixed)
    .filter((value) => typeof value === 'string' && value !== '')
    .join(', ')
  const needsNoForm = method.readOnly && showsAnswer && fields.every((it) => !it.isRequired)
  return (
    <Dialog
      title={subject === '' ? label : `${label}: ${subject}`}
      isWide={showsAnswer}
      onClose={onClose}
    >
      {needsNoForm ? (
        <BrowsedAnswer view={action} load={invoke} />
      ) : answer !== undefined ? (
        <PanelAnswer label="Results" view={action} answer={answer} />
      ) : (
        <Form
          submit={label}
          isDangerous={confirm !== undefined}
          onSubmit={submit}
          onCancel={onClose}
        >
          <p>{confirm === undefined ? method.description : fill(confirm, row)}</p>
          {fields.map((field) => (
            <Input key={field.name} field={field} />
          ))}
        </Form>
      )}
    </Dialog>
  )
}

function Input({ field }: { readonly field: InputField }) {
  const { name, label, kind, choices, hint, isRequired, defaultText } = field
  if (kind === 'boolean')
    return <Checkbox name={name} label={hint ?? label} defaultChecked={defaultText === 'true'} />
  if (choices !== undefined) {
    const options = isRequired || defaultText !== '' ? choices : ['', ...choices]
    return <Select name={name} label={label} hint={hint} options={options} value={defaultText} />
  }
  const common = { name, label, required: isRequired, defaultValue: defaultText }
  if (kind === 'json') return <TextArea {...common} rows={4} hint={hint ?? 'As JSON.'} />
  if (kind === 'number') return <Field {...common} hint={hint} type="number" step="any" />
  return <Field {...common} hint={hint ?? (kind === 'list' ? 'Separated by commas.' : undefined)} />
}
