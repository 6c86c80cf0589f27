import { useState } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import type {
  addRepository,
  changeRepository,
  Repository,
} from '../../../api-types/repositories.ts'
import { REPOSITORY_TYPES } from '../../../api-types/repository-settings.ts'
import { callRepository } from '../../api/client.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Field, type FormValues, Select } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { href } from '../../location.ts'
import { SettingFields } from './setting-fields.tsx'
import { changesOf, formSettings } from './settings.ts'

const TYPES = Object.entries(REPOSITORY_TYPES).map(([value, purpose]) => ({
  value,
  label: `${value}: ${purpose}`,
}))

export function AddRepositoryButton() {
  const [type, setType] = useState<Repository['type']>('proxy')
  const [, navigate] = useLocation()
  const settings = formSettings(type, 'add')
  const add = async (values: FormValues) => {
    const name = values.text('name')
    const password = values.exact('password') || undefined
    const input = { name, type, password, ...changesOf(settings, undefined, values.text) }
    const { warnings } = await callRepository<typeof addRepository>('add-repository', input)
    toast(`Added ${name}.`)
    navigate(href`/repositories/${name}`, { state: { warnings } })
  }
  return (
    <DialogButton
      text="Add repository"
      kind="primary"
      icon="plus"
      title="Add a repository"
      submit="Add"
      onSubmit={add}
    >
      <Field name="name" label="Name" required hint="Lowercase letters, digits, - and _." />
      <Select
        name="type"
        label="Type"
        options={TYPES}
        value={type}
        onChange={(chosen) => setType(chosen as Repository['type'])}
      />
      <SettingFields key={type} settings={settings} />
    </DialogButton>
  )
}

type EditProps = { readonly repository: Repository; readonly onChange: () => void }

export function EditRepositoryButton({ repository, onChange }: EditProps) {
  const { name, type } = repository
  const [, navigate] = useLocation()
  const shown = formSettings(type, 'add', 'edit')
  const save = async (values: FormValues) => {
    const changes = changesOf(shown, repository, values.text)
    const settings = { ...changes, ...loginChanges(changes, values.exact('password')) }
    if (Object.keys(settings).length === 0) return
    const { warnings } = await callRepository<typeof changeRepository>('change-repository', {
      name,
      settings,
    })
    toast(`Saved the settings of ${name}.`)
    navigate(href`/repositories/${name}`, { replace: true, state: { warnings } })
    onChange()
  }
  return (
    <DialogButton
      text="Edit settings"
      kind="primary"
      title={`Settings of ${name}`}
      isWide={type === 'proxy'}
      submit="Save"
      onSubmit={save}
    >
      <SettingFields settings={shown} repository={repository} />
      {type === 'proxy' && (
        <p class="faint small">
          For tokens, certificates and HTTP proxies: <code>aether repo set --help</code>
        </p>
      )}
    </DialogButton>
  )
}

/** One source of the password replaces the others, and so does one way to send it. */
function loginChanges({ username }: Record<string, unknown>, password: string) {
  const sources = { password: password || null, passwordFile: null, passwordVariable: null }
  return {
    ...((password !== '' || username === null) && sources),
    ...(typeof username === 'string' && { bearer: null, header: null }),
  }
}
