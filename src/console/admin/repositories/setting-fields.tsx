import type { ComponentChildren } from 'preact'
import type { Repository } from '../../../api-types/repositories.ts'
import { customSettings, REFUSABLE } from '../../../api-types/repository-settings.ts'
import { Checkbox, Field, Select } from '../../components/form.tsx'
import { RepositoryPicker } from '../components/repository-picker.tsx'
import { type FormSetting, textOf } from './settings.ts'

type FieldsProps = {
  readonly settings: readonly FormSetting[]
  /** The repository being edited. Undefined for a new repository. */
  readonly repository?: Repository | undefined
  /** Initial field values for a new repository, keyed by setting name. */
  readonly suggestions?: Readonly<Record<string, Suggestion>> | undefined
}

export type Suggestion = { readonly text: string; readonly hint: ComponentChildren }

const SECTIONS = {
  login: 'Upstream credentials',
  policy: 'Download restrictions',
  connection: 'Connection and caching',
}

/**
 * Renders the common fields, followed by collapsible sections. A section starts expanded if any of
 * its settings is customized.
 */
export function SettingFields({
  settings,
  repository,
  suggestions,
  children,
}: FieldsProps & { readonly children?: ComponentChildren }) {
  const inSection = (name?: string) => settings.filter(({ field }) => field.section === name)
  const customizedSections = repository
    ? customSettings(repository).map(({ field }) => `${field?.section}`)
    : []
  const sections = Object.entries(SECTIONS).filter(([name]) => inSection(name).length > 0)
  return (
    <>
      <FieldGroup settings={inSection()} repository={repository} suggestions={suggestions} />
      {children}
      {sections.map(([name, title]) => (
        <details key={name} class="fold" open={customizedSections.includes(name)}>
          <summary>{title}</summary>
          <div class="form">
            <FieldGroup settings={inSection(name)} repository={repository} />
          </div>
        </details>
      ))}
    </>
  )
}

/** Renders input fields side by side where there is room, and checkboxes below them. */
function FieldGroup({ settings, repository, suggestions }: FieldsProps) {
  const switches = settings.filter(({ type }) => type === 'switch')
  const fields = settings.filter(({ type }) => type !== 'switch')
  return (
    <>
      <div class="fields">
        {fields.map((setting) => (
          <SettingField
            key={setting.name}
            setting={setting}
            repository={repository}
            suggestion={suggestions?.[setting.name]}
          />
        ))}
        {settings.some(({ name }) => name === 'username') && (
          <Field
            name="password"
            label="Password"
            type="password"
            autocomplete="new-password"
            hint={
              repository?.['password'] ? 'Leave empty to keep the current password.' : undefined
            }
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

type FieldProps = Pick<FieldsProps, 'repository'> & {
  readonly setting: FormSetting
  readonly suggestion: Suggestion | undefined
}

function SettingField({ setting, repository, suggestion }: FieldProps) {
  const { name, requiredOf, help, field } = setting
  const { label, hint = asSentence(help) } = field
  const commonProps = { name, label, hint: suggestion?.hint ?? hint }
  const text = suggestion?.text ?? textOf(setting, repository)
  if (name === 'members') {
    return (
      <RepositoryPicker
        name={name}
        label={label}
        hint={hint}
        initial={repository?.members}
        group={{ name: repository?.name }}
      />
    )
  }
  const options = optionsOf(setting, text)
  if (options !== undefined) return <Select {...commonProps} options={options} value={text} />
  return <Field {...commonProps} required={requiredOf !== undefined} defaultValue={text} />
}

function asSentence(phrase: string): string {
  return `${phrase.charAt(0).toUpperCase()}${phrase.slice(1)}.`
}

const CHOICE_LABELS: Readonly<Record<string, string>> = {
  release: 'Releases',
  snapshot: 'SNAPSHOTs',
  any: 'Releases and SNAPSHOTs',
  on: 'On',
  off: 'Off',
}

function optionsOf({ name, choices, requiredOf }: FormSetting, current: string) {
  if (name === 'refuse') {
    // The setting is a list of severities, and the lowest one acts as the threshold. That option's
    // value is the current list, so that an untouched field is not saved as a change.
    const lowest = REFUSABLE.findLast((severity) => current.includes(severity))
    const severities = REFUSABLE.map((severity) => ({
      value: severity === lowest ? current : severity,
      label: severity === 'malicious' ? 'Only malicious' : `Rated ${severity} or worse`,
    }))
    return [{ value: '', label: 'Never' }, ...severities]
  }
  const options = choices?.map((value) => ({ value, label: CHOICE_LABELS[value] ?? value }))
  if (options === undefined || requiredOf) return options
  return [{ value: '', label: 'Not set' }, ...options]
}
