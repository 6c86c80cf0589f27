/** Converts between repository settings and form fields. The node validates the values. */
import type { Repository } from '../../../api-types/repositories.ts'
import { type Setting, settingsOfType } from '../../../api-types/repository-settings.ts'
import { abbreviateDuration, showBytes } from '../../../base/quantity.ts'
import { mergeList } from '../merge-list.ts'

export type FormSetting = Setting & { readonly field: NonNullable<Setting['field']> }

/** Returns the settings of a repository type that have a field in any of the given forms. */
export function formSettings(
  type: Repository['type'],
  ...forms: FormSetting['field']['form'][]
): readonly FormSetting[] {
  return settingsOfType(type).filter(
    (setting): setting is FormSetting =>
      setting.field !== undefined && forms.includes(setting.field.form),
  )
}

export const CLEANUP_RULES = formSettings('hosted', 'cleanup')

/** Field text for an empty list, which distinguishes it from an unset list. */
const EMPTY_LIST = 'none'

const LIST_ITEM = /[^\s,]+/g

/** Returns the text of a setting's field: empty if it is unset, `on` for an enabled switch. */
export function textOf(
  { name, type, keepsEmpty }: Setting,
  repository: Repository | undefined,
): string {
  const value = repository?.[name]
  if (type === 'switch') return value ? 'on' : ''
  if (type === 'size') return value ? showBytes(Number(value)) : ''
  if (!Array.isArray(value)) return `${value ?? ''}`
  return keepsEmpty && value.length === 0 ? EMPTY_LIST : value.join(', ')
}

/**
 * Returns the new values of the settings that the user has changed since the form showed `opened`.
 * A changed list keeps what others have changed in `current` meanwhile.
 */
export function changesOf(
  settings: readonly Setting[],
  opened: Repository | undefined,
  enteredText: (name: string) => string,
  current = opened,
): Record<string, unknown> {
  const changed = settings.filter(
    (setting) => normalize(setting, enteredText(setting.name)) !== textOf(setting, opened),
  )
  const mergedText = ({ name, type, keepsEmpty }: Setting) => {
    const text = enteredText(name)
    if (type !== 'list') return text
    const entered = keepsEmpty && text === EMPTY_LIST ? [] : (text.match(LIST_ITEM) ?? [])
    const listOf = (repository?: Repository) => (repository?.[name] ?? []) as readonly string[]
    return mergeList(listOf(opened), entered, listOf(current)).join()
  }
  return Object.fromEntries(
    changed.map((setting) => [setting.name, parseField(setting, mergedText(setting))]),
  )
}

/**
 * Normalizes entered text for comparison with `textOf`. For example, a field still shows "30 days"
 * after that value was saved as `30d`.
 */
function normalize({ type }: Setting, text: string): string {
  if (type === 'duration') return abbreviateDuration(text)
  if (type === 'list') return text.match(LIST_ITEM)?.join(', ') ?? text
  return text
}

/** Converts a field's text to the setting's value. A result of null unsets the setting. */
function parseField({ type, keepsEmpty }: Setting, text: string): unknown {
  if (type === 'switch') return text !== ''
  if (keepsEmpty && text === '') return []
  if (text === '') return null
  return type === 'list' ? text.match(LIST_ITEM) : text
}
