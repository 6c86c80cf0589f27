/** Reads the answers of admin methods as a panel describes them. They may have any shape. */
import { ownValue } from '../../../base/own-value.ts'
import type { JsonSchema } from '../../../slice/index.ts'
import type { PanelAction } from '../../../slice/service/index.ts'

/** The value at a path such as `memory.usedBytes`; undefined when there is none. */
export function valueAt(value: unknown, path: string): unknown {
  return path.split('.').reduce((found, name) => {
    return typeof found === 'object' && found !== null
      ? ownValue(found as Record<string, unknown>, name)
      : undefined
  }, value)
}

export function rowsAt(answer: unknown, path: string): readonly unknown[] {
  const found = valueAt(answer, path)
  return Array.isArray(found) ? found : []
}

/** An input for the same method, which an answer offers as a link. */
export function inputAt(value: unknown, path: string): object | undefined {
  const found = valueAt(value, path)
  return typeof found === 'object' && found !== null ? found : undefined
}

export function belongsTo(row: unknown, blueprint: string): boolean {
  const named = valueAt(row, 'blueprint')
  return named === undefined
    ? textOf(valueAt(row, 'name')).startsWith(`${blueprint}/`)
    : named === blueprint
}

export function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(', ')
  return typeof value === 'object' && value !== null ? JSON.stringify(value) : `${value ?? ''}`
}

/** Replaces each `{field}` by that field of the row. */
export function fill(template: string, row: unknown): string {
  return template.replace(/\{([\w.]+)\}/g, (_, path) => textOf(valueAt(row, path)))
}

/** The input that an action gives itself. A lone `{field}` keeps the type of the field. */
export function fixedInput({ input = {} }: PanelAction, row: unknown): Record<string, unknown> {
  const entries = Object.entries(input).map(([name, given]) => {
    if (typeof given !== 'string') return [name, given]
    const [, path] = /^\{([\w.]+)\}$/.exec(given) ?? []
    return [name, path === undefined ? fill(given, row) : valueAt(row, path)]
  })
  return Object.fromEntries(entries)
}

/** A field of a method's input that a form asks for. */
export type InputField = {
  readonly name: string
  readonly label: string
  readonly kind: 'text' | 'number' | 'boolean' | 'list' | 'json'
  readonly choices: readonly string[] | undefined
  readonly hint: string | undefined
  readonly isRequired: boolean
  readonly defaultText: string
}

export function openFields({ input = {} }: PanelAction, schema: JsonSchema): InputField[] {
  const { properties = {}, required } = schema
  const open = Object.entries(properties as Record<string, JsonSchema>).filter(
    ([name]) => !Object.hasOwn(input, name),
  )
  return open.map(([name, field]) => {
    const words = name.replace(/(?<=[a-z])([A-Z])|[_-]/g, ' $1').toLowerCase()
    const kind = kindOf(field)
    return {
      name,
      label: textOf(field['title']) || words.charAt(0).toUpperCase() + words.slice(1),
      kind,
      choices: Array.isArray(field['enum']) ? field['enum'].map(textOf) : undefined,
      hint: textOf(field['description']) || undefined,
      isRequired: Array.isArray(required) && required.includes(name),
      defaultText:
        kind === 'json' ? (JSON.stringify(field['default']) ?? '') : textOf(field['default']),
    }
  })
}

function kindOf(field: JsonSchema): InputField['kind'] {
  const choices = Array.isArray(field['anyOf']) ? (field['anyOf'] as JsonSchema[]) : [field]
  const types = choices.flatMap(({ type }) => type ?? 'string')
  if (types.includes('string')) return 'text'
  if (types.includes('number') || types.includes('integer')) return 'number'
  if (types.includes('boolean')) return 'boolean'
  return valueAt(field, 'items.type') === 'string' ? 'list' : 'json'
}

/** What was entered, with the type of its field; undefined for nothing. Throws for broken JSON. */
export function enteredValue({ kind, label }: InputField, text: string): unknown {
  if (text === '') return undefined
  if (kind === 'text') return text
  if (kind === 'number') return Number(text)
  if (kind === 'list')
    return text
      .split(',')
      .map((item) => item.trim())
      .filter(Boolean)
  try {
    return JSON.parse(text)
  } catch {
    throw new Error(`${label} is not valid JSON.`)
  }
}
