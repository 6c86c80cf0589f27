/** The settings of repositories as the fields of a form. The node checks their values. */
import type { Repository } from '../../../api-types/repositories.ts'
import { type Setting, settingsOfType } from '../../../api-types/repository-settings.ts'
import { abbreviateDuration, showBytes } from '../../../base/quantity.ts'

export type FormSetting = Setting & { readonly field: NonNullable<Setting['field']> }

/** The settings of this type of repository that have a field in one of these forms. */
export function formSettings(
  type: Repository['type'],
  ...forms: FormSetting['field']['form'][]
): readonly FormSetting[] {
  return settingsOfType(type).filter(
    (setting): setting is FormSetting => !!setting.field && forms.includes(setting.field.form),
  )
}

export const CLEANUP_RULES = formSettings('hosted', 'cleanup')

/** Distinguishes an empty list from a list that is not set. */
const EMPTY_LIST = 'none'

const LIST_ITEM = /[^\s,]+/g

/** What a setting's field shows: empty for its default, `on` for a switch that is set. */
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
 * The settings whose fields were changed, with null for those that were emptied. The others are
 * left out, since a size is rounded in its field.
 */
export function changesOf(
  settings: readonly Setting[],
  repository: Repository | undefined,
  entered: (name: string) => string,
): Record<string, unknown> {
  const changed = settings.filter((it) => asStored(it, entered(it.name)) !== textOf(it, repository))
  return Object.fromEntries(changed.map((it) => [it.name, valueFrom(it, entered(it.name))]))
}

/** Spells a field like `textOf`: it still shows "30 days" after that was saved as `30d`. */
function asStored({ type }: Setting, text: string): string {
  if (type === 'duration') return abbreviateDuration(text)
  return type === 'list' ? (text.match(LIST_ITEM)?.join(', ') ?? text) : text
}

function valueFrom({ type, keepsEmpty }: Setting, text: string): unknown {
  if (type === 'switch') return text !== ''
  if (keepsEmpty && (text === '' || text === EMPTY_LIST)) return []
  if (text === '') return null
  return type === 'list' ? text.match(LIST_ITEM) : text
}
