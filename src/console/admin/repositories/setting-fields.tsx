import type { Repository } from '../../../api-types/repositories.ts'
import { Checkbox, Field, Select } from '../../components/form.tsx'
import { RepositoryPicker } from '../components/repository-picker.tsx'
import { type FormSetting, textOf } from './settings.ts'

type FieldsProps = {
  readonly settings: readonly FormSetting[]
  /** Absent for a new one. */
  readonly repository?: Repository
}

/** The fields of these settings, side by side where there is room, and the switches below. */
export function SettingFields({ settings, repository }: FieldsProps) {
  const switches = settings.filter(({ type }) => type === 'switch')
  const fields = settings.filter(({ type }) => type !== 'switch')
  return (
    <>
      <div class="fields">
        {fields.map((setting) => {
          const { name, choices, requiredOf, help } = setting
          const { label } = setting.field
          const hint = `${help.charAt(0).toUpperCase()}${help.slice(1)}.`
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
          return choices !== undefined ? (
            <Select
              key={name}
              name={name}
              label={label}
              hint={hint}
              options={requiredOf ? choices : [{ value: '', label: 'not set' }, ...choices]}
              value={text}
            />
          ) : (
            <Field
              key={name}
              name={name}
              label={label}
              hint={hint}
              required={requiredOf !== undefined}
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
          label={setting.field.label}
          defaultChecked={textOf(setting, repository) !== ''}
        />
      ))}
    </>
  )
}
