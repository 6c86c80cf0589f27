/** Extracts the values that a panel refers to from admin method responses of any shape. */
import { ownValue } from '../../../base/own-value.ts'
import type { JsonSchema } from '../../../slice/index.ts'
import type { PanelAction } from '../../../slice/service/index.ts'

/** Returns the value at a path such as `memory.usedBytes`, or undefined if there is none. */
export function valueAt(value: unknown, path: string): unknown {
  let current = value
  for (const name of path.split('.')) {
    if (!isObject(current)) return undefined
    current = ownValue(current, name)
  }
  return current
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}

export function rowsAt(response: unknown, path: string): readonly unknown[] {
  const found = valueAt(response, path)
  return Array.isArray(found) ? found : []
}

/** Returns the object at `path`, which a response offers as input for a follow-up call. */
export function inputAt(value: unknown, path: string): object | undefined {
  const found = valueAt(value, path)
  return isObject(found) ? found : undefined
}

/**
 * Reports whether a row belongs to a blueprint, based on the row's `blueprint` field. Without that
 * field, the row's `name` must start with `<blueprint>/`.
 */
export function belongsTo(row: unknown, blueprint: string): boolean {
  const owner = valueAt(row, 'blueprint')
  return owner === undefined
    ? textOf(valueAt(row, 'name')).startsWith(`${blueprint}/`)
    : owner === blueprint
}

export function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(', ')
  return isObject(value) ? JSON.stringify(value) : `${value ?? ''}`
}

/** Replaces each `{field}` in the template with the row's value for that field. */
export function fillTemplate(template: string, row: unknown): string {
  return template.replace(/\{([\w.]+)\}/g, (_, path) => textOf(valueAt(row, path)))
}

/**
 * Returns the input values that the action predefines, with placeholders filled from the row. A
 * value that consists of a single `{field}` keeps that field's type.
 */
export function fixedInput({ input = {} }: PanelAction, row: unknown): Record<string, unknown> {
  const entries = Object.entries(input).map(([name, value]) => {
    if (typeof value !== 'string') return [name, value]
    const [, path] = /^\{([\w.]+)\}$/.exec(value) ?? []
    return [name, path === undefined ? fillTemplate(value, row) : valueAt(row, path)]
  })
  return Object.fromEntries(entries)
}

/** Reports whether the method's choices include the values that the action takes from the row. */
export function appliesTo(action: PanelAction, row: unknown, schema: JsonSchema): boolean {
  return Object.entries(fixedInput(action, row)).every(([name, value]) => {
    const choices = valueAt(schema, `properties.${name}.enum`)
    return !Array.isArray(choices) || value === undefined || value === '' || choices.includes(value)
  })
}

/** A form field for one property of a method's input. */
export type InputField = {
  readonly name: string
  readonly label: string
  readonly kind: 'text' | 'number' | 'boolean' | 'list' | 'json'
  readonly choices: readonly string[] | undefined
  readonly hint: string | undefined
  readonly isRequired: boolean
  readonly defaultText: string
}

/** Returns a form field for each input property that the action does not predefine. */
export function remainingFields({ input = {} }: PanelAction, schema: JsonSchema): InputField[] {
  const { properties = {}, required } = schema
  const remaining = Object.entries(properties as Record<string, JsonSchema>).filter(
    ([name]) => !Object.hasOwn(input, name),
  )
  return remaining.map(([name, field]) => {
    const kind = kindOf(field)
    const defaultText =
      kind === 'json' ? JSON.stringify(field['default']) : textOf(field['default'])
    return {
      name,
      label: textOf(field['title']) || labelFromName(name),
      kind,
      choices: Array.isArray(field['enum']) ? field['enum'].map(textOf) : undefined,
      hint: textOf(field['description']) || undefined,
      isRequired: Array.isArray(required) && required.includes(name),
      defaultText: defaultText ?? '',
    }
  })
}

/** Converts a property name such as `maxAge`, `max_age` or `max-age` to the label `Max age`. */
function labelFromName(name: string): string {
  const words = name.replace(/(?<=[a-z])([A-Z])|[_-]/g, ' $1').toLowerCase()
  return words.charAt(0).toUpperCase() + words.slice(1)
}

function kindOf(field: JsonSchema): InputField['kind'] {
  const variants = Array.isArray(field['anyOf']) ? (field['anyOf'] as JsonSchema[]) : [field]
  const types = variants.flatMap(({ type }) => type ?? 'string')
  if (types.includes('string')) return 'text'
  if (types.includes('number') || types.includes('integer')) return 'number'
  if (types.includes('boolean')) return 'boolean'
  return valueAt(field, 'items.type') === 'string' ? 'list' : 'json'
}

/** Converts entered text to the field's type, or to undefined if empty. Throws on invalid JSON. */
export function enteredValue({ kind, label }: InputField, text: string): unknown {
  if (text === '') return undefined
  if (kind === 'text') return text
  if (kind === 'number') return Number(text)
  if (kind === 'list') {
    const items = text.split(',').map((item) => item.trim())
    return items.filter(Boolean)
  }
  try {
    return JSON.parse(text)
  } catch {
    throw new Error(`${label} is not valid JSON.`)
  }
}
