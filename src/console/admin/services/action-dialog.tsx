import { useState } from 'preact/hooks'
import type { AdminMethodInfo, AdminSpec } from '../../../slice/index.ts'
import type { PanelAction } from '../../../slice/service/index.ts'
import { callService } from '../../api/client.ts'
import { Dialog } from '../../components/dialog.tsx'
import { Checkbox, Field, Form, type FormValues, Select, TextArea } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { BrowsedAnswer } from './browsed-answer.tsx'
import { PanelAnswer } from './panel-answer.tsx'
import {
  enteredValue,
  fillTemplate,
  fixedInput,
  type InputField,
  remainingFields,
} from './panel-values.ts'

export type ChosenAction = {
  readonly action: PanelAction
  readonly method: AdminMethodInfo
  /** The row at the time of the click. The table keeps refreshing behind the dialog. */
  readonly row: unknown
}

type ActionProps = ChosenAction & {
  readonly service: string
  readonly onChange: () => void
  readonly onClose: () => void
}

/**
 * Prompts for an action's remaining input or for confirmation, and calls its admin method. If the
 * action declares figures or rows, the response is shown, and a read-only method that needs no
 * further input is called without a prompt.
 */
export function ActionDialog({ service, action, method, row, onChange, onClose }: ActionProps) {
  const [response, setResponse] = useState<unknown>()
  const { label, confirm } = action
  const fields = remainingFields(action, method.input)
  const predefinedInput = fixedInput(action, row)
  const showsResponse = action.figures !== undefined || action.rows !== undefined
  const invoke = (input: object, signal?: AbortSignal) =>
    callService<AdminSpec>(service, method.name, { ...input, ...predefinedInput }, signal)
  const submit = async (values: FormValues) => {
    const entries = fields.map((field) => {
      const { name, kind } = field
      if (kind === 'boolean') return [name, values.isChecked(name)]
      return [name, enteredValue(field, values.text(name))]
    })
    setResponse(await invoke(Object.fromEntries(entries)))
    onChange()
    if (showsResponse) return
    toast(`${label}: done.`)
    onClose()
  }
  const subject = Object.values(predefinedInput)
    .filter((value) => typeof value === 'string' && value !== '')
    .join(', ')
  const needsNoForm = method.readOnly && showsResponse && fields.every((field) => !field.isRequired)
  const renderContent = () => {
    if (needsNoForm) return <BrowsedAnswer view={action} load={invoke} />
    if (response !== undefined)
      return <PanelAnswer label="Results" view={action} answer={response} />
    return (
      <Form submit={label} isDangerous={confirm !== undefined} onSubmit={submit} onCancel={onClose}>
        <p>{confirm === undefined ? method.description : fillTemplate(confirm, row)}</p>
        {fields.map((field) => (
          <Input key={field.name} field={field} />
        ))}
      </Form>
    )
  }
  return (
    <Dialog
      title={subject === '' ? label : `${label}: ${subject}`}
      isWide={showsResponse}
      onClose={onClose}
    >
      {renderContent()}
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
  if (kind === 'list') return <Field {...common} hint={hint ?? 'Separated by commas.'} />
  return <Field {...common} hint={hint} />
}
