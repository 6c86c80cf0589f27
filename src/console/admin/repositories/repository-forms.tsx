import { useState } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import type {
  addRepository,
  changeRepository,
  Repository,
} from '../../../api-types/repositories.ts'
import { REPOSITORY_TYPES } from '../../../api-types/repository-settings.ts'
import {
  CACHE_WRITERS_NOTE,
  JOINS_PUBLIC_NOTE,
  textOfDeployed,
} from '../../../safeguards/new-repository.ts'
import { callRepository } from '../../api/client.ts'
import type { ButtonProps } from '../../components/button.tsx'
import { DialogButton } from '../../components/dialog.tsx'
import { Checkbox, Field, type FormValues, Select } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { href } from '../../location.ts'
import { refusalWarning, withMemberWarnings } from './change-warnings.ts'
import { SettingFields } from './setting-fields.tsx'
import { changesOf, formSettings } from './settings.ts'

const TYPES = Object.entries(REPOSITORY_TYPES).map(([value, purpose]) => ({
  value,
  label: `${value}: ${purpose}`,
}))

type AddProps = Pick<ButtonProps, 'kind'> & { readonly text?: string }

export function AddRepositoryButton({ text = 'Add repository', kind = 'primary' }: AddProps) {
  const [type, setType] = useState<Repository['type']>('proxy')
  const [, navigate] = useLocation()
  const settings = formSettings(type, 'add')
  const canJoinPublic = type === 'hosted' || type === 'proxy'
  const add = async (values: FormValues) => {
    const name = values.text('name')
    const password = values.exact('password') || undefined
    const joinsPublic = canJoinPublic && !values.isChecked('joinsPublic') ? false : undefined
    const input = {
      name,
      type,
      password,
      joinsPublic,
      ...changesOf(settings, undefined, values.text),
    }
    const { changed, warnings } = await withMemberWarnings('public', () =>
      callRepository<typeof addRepository>('add-repository', input),
    )
    const [heading, ...claimed] = changed.deployed ? textOfDeployed(name, changed.deployed) : []
    if (heading !== undefined) warnings.push(heading + claimed.join(','))
    if (type === 'hosted' && joinsPublic !== false) warnings.push(JOINS_PUBLIC_NOTE)
    if (type === 'cache') warnings.push(`${CACHE_WRITERS_NOTE}.`)
    toast(`Added ${name}.`)
    navigate(href`/repositories/${name}`, { state: { warnings, isNew: true } })
  }
  return (
    <DialogButton
      text={text}
      kind={kind}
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
      <SettingFields key={type} settings={settings}>
        {canJoinPublic && (
          <div class="field">
            <Checkbox name="joinsPublic" label="Add it to the group public" defaultChecked />
            <small>
              Every build that uses the group “public” can then download files from this repository.
              {type === 'hosted' &&
                ' Clear the checkbox if releases need approval before builds may use them.'}
            </small>
          </div>
        )}
      </SettingFields>
    </DialogButton>
  )
}

type EditProps = { readonly repository: Repository; readonly onChange: () => void }

export function EditRepositoryButton({ repository, onChange }: EditProps) {
  const { name, type } = repository
  const [, navigate] = useLocation()
  const shown = formSettings(type, 'add', 'edit')
  const review = async ({ text }: FormValues) => [
    await refusalWarning(name, changesOf(shown, repository, text)['refuse']),
  ]
  const save = async (values: FormValues) => {
    const changes = changesOf(shown, repository, values.text)
    const settings = { ...changes, ...loginChanges(changes, values.exact('password')) }
    if (Object.keys(settings).length === 0) return
    const { warnings } = await withMemberWarnings(name, () =>
      callRepository<typeof changeRepository>('change-repository', { name, settings }),
    )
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
      review={review}
      onSubmit={save}
    >
      <SettingFields settings={shown} repository={repository} />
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
