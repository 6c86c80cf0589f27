import type { Repository } from '../../../api-types/repositories.ts'
import { Checkbox, Field, Select } from '../../components/form.tsx'
import { RepositoryPicker } from '../components/repository-picker.tsx'
import { type Setting, textOf } from './settings.ts'

const VERSIONS = [
  { value: 'release', label: 'Releases' },
  { value: 'snapshot', label: 'SNAPSHOTs' },
  { value: 'any', label: 'Both' },
]

type FieldsProps = {
  readonly settings: readonly Setting[]
  /** Absent for a new one. */
  readonly repository?: Repository
}

/** The fields of these settings, side by side where there is room, and the switches below. */
export function SettingFields({ settings, repository }: FieldsProps) {
  const switches = settings.filter(({ kind }) => kind === 'switch')
  const fields = settings.filter(({ kind }) => kind !== 'switch')
  return (
    <>
      <div class="fields">
        {fields.map((setting) => {
          const { name, label, kind, hint, isRequired } = setting
          const text = textOf(setting, repository)
          if (name === 'members') {
            const initial = repository?.members
            return (
              <RepositoryPicker
                key={name}
                name={name}
                label={label}
                hint={hint}
                initial={initial}
                group={{ name: repository?.name }}
              />
            )
          }
          return kind === 'versions' ? (
            <Select key={name} name={name} label={label} options={VERSIONS} value={text} />
          ) : (
            <Field
              key={name}
              name={name}
              label={label}
              hint={hint}
              required={isRequired}
              defaultValue={text}
            />
          )
        })}
        {settings.some(({ name }) => name === 'username') && (
          <Field
            name="password"
            label="Password"
            type="password"
            autocomplete="new-password"
            hint={repository?.['password'] ? 'Empty keeps the stored one.' : undefined}
          />
        )}
      </div>
      {switches.map((setting) => (
        <Checkbox
          key={setting.name}
          name={setting.name}
          label={setting.label}
          defaultChecked={textOf(setting, repository) !== ''}
        />
      ))}
    </>
  )
}
