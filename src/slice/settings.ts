import * as z from 'zod/mini'
import { nearest } from '../base/nearest.ts'
import { snakeCase } from '../base/text.ts'
import type { Schema, SchemaIssue, SchemaResult } from './definition.ts'

/**
 * Issues of `settingsSchema` are whole sentences; those of other schemas need the name of the
 * setting added.
 */
export const SETTINGS_VENDOR = 'aether'

/** Lets `readSettings` check the settings of a slice. */
export function settingsSchema<T>(schema: z.core.$ZodType<T>): Schema<T> {
  const validate = (given: unknown) => readSettings(schema, given)
  return { '~standard': { version: 1, vendor: SETTINGS_VENDOR, validate } }
}

/**
 * Reads a table of a TOML file by a schema of zod whose keys are in camelCase. Accepts other
 * spellings with only one possible meaning: `Admin_Only`, `type = "Hosted"`. An issue names the
 * given value and what is allowed; its path is spelt as in the table.
 */
export function readSettings<T>(schema: z.core.$ZodType<T>, given: unknown): SchemaResult<T> {
  const table = copyOf(given)
  for (;;) {
    const parsed = z.safeParse(schema, table, { error: fitting })
    if (parsed.success) return { value: parsed.data }
    const { issues } = parsed.error
    const mended = issues.filter((issue) => mend(table, issue))
    if (mended.length === 0) return { issues: issues.flatMap((issue) => describe(issue, given)) }
  }
}

/** Whether two names differ only in letter case and word separators. */
export function isSameName(a: string, b: string): boolean {
  return fold(a) === fold(b)
}

function fold(name: string): string {
  return name.toLowerCase().replace(/[_-]/g, '')
}

/** The allowed names of a table or form of a value. The schema's own message has priority. */
function fitting(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case 'unrecognized_keys':
      return Object.keys((issue.inst as z.ZodMiniObject)._zod.def.shape)
        .map(snakeCase)
        .join(', ')
    case 'invalid_value':
    case 'invalid_union':
      return `must be ${choice(valuesOf(issue))}`
    case 'invalid_type':
      return `must be ${TYPES[issue.expected] ?? issue.expected}`
    case 'too_small':
      return 'must not be empty'
    case 'invalid_key':
      return issue.issues[0]?.message
    default:
      return undefined
  }
}

const TYPES: Readonly<Record<string, string>> = {
  string: 'text in quotes',
  array: 'a list like ["a", "b"]',
  object: 'a table',
  record: 'a table',
}

function valuesOf(issue: object): readonly string[] {
  const { values, options } = issue as { values?: readonly string[]; options?: readonly string[] }
  return values ?? options ?? []
}

function choice(values: readonly string[]): string {
  const all = values.map((value) => JSON.stringify(value))
  return [all.slice(0, -1).join(', '), ...all.slice(-1)].filter(Boolean).join(' or ')
}

/** Corrects the value of the issue if only its spelling is wrong. */
function mend(table: unknown, issue: z.core.$ZodIssue): boolean {
  const { path } = issue
  if (issue.code === 'unrecognized_keys') {
    const names = issue.message.split(', ').map(camelCase)
    return names.map((name) => rename(valueAt(table, path), name)).includes(true)
  }
  const around = valueAt(table, path.slice(0, -1)) as Record<PropertyKey, unknown>
  const last = path.at(-1) ?? ''
  const given = valueAt(table, path)
  // The kind of table has to be known before its other keys.
  if (given === undefined) return rename(around, String(last))
  const meant = valuesOf(issue).find((value) => isSameName(value, String(given)))
  if (meant === undefined) return false
  around[last] = meant
  return true
}

/** Renames a key that is only spelt differently, unless the name exists already. */
function rename(table: unknown, name: string): boolean {
  if (typeof table !== 'object' || table === null || Object.hasOwn(table, name)) return false
  const found = table as Record<string, unknown>
  const key = Object.keys(found).find((each) => isSameName(each, name))
  if (key === undefined) return false
  found[name] = found[key]
  return delete found[key]
}

function describe(issue: z.core.$ZodIssue, given: unknown): SchemaIssue[] {
  const path = spelt(issue.path, given)
  const name = path.join('.')
  if (issue.code === 'unrecognized_keys') {
    const where = name === '' ? 'valid settings are' : `valid keys in ${name} are`
    return issue.keys.map((key) => ({
      path: [...path, key],
      message: `unknown key ${key}; ${where} ${issue.message}${suggestion(key, issue.message.split(', '))}`,
    }))
  }
  if (issue.code === 'custom' && issue.params?.['isSentence'])
    return [{ path, message: issue.message }]
  const value = valueAt(given, path)
  if (value === undefined) return [{ path, message: `${name}: ${issue.message}, but is missing` }]
  const isSaid = issue.code === 'invalid_key' || issue.code === 'too_small'
  const found = isSaid ? '' : `, not ${shown(value)}`
  const hint = typeof value === 'string' ? suggestion(value, valuesOf(issue)) : ''
  return [{ path, message: `${name}: ${issue.message}${found}${hint}` }]
}

/** The name that was probably meant, if there is a similar one. */
export function suggestion(given: string, names: readonly string[]): string {
  const meant = nearest(given, names)
  return meant === undefined ? '' : `; did you mean ${meant}?`
}

/** Enough to find the place. */
const SHOWN_MAX = 80

function shown(value: unknown): string {
  const text = JSON.stringify(value)
  return text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}…` : text
}

/** The path with the names as in the table; missing ones as they are written in TOML. */
function spelt(path: readonly PropertyKey[], table: unknown): string[] {
  let found = table
  return path.map((part) => {
    const names = typeof found === 'object' && found !== null ? Object.keys(found) : []
    const exact = names.find((name) => name === String(part))
    const name = exact ?? names.find((each) => isSameName(each, String(part)))
    found = valueAt(found, [name ?? part])
    return name ?? snakeCase(String(part))
  })
}

/** A text may stand for a list; then it is the value of each member. */
function valueAt(table: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>((value, part) => {
    if (typeof value === 'string') return value
    const isThere = typeof value === 'object' && value !== null && Object.hasOwn(value, part)
    return isThere ? (value as Record<PropertyKey, unknown>)[part] : undefined
  }, table)
}

function copyOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(copyOf)
  if (typeof value !== 'object' || value === null || value instanceof Date) return value
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, copyOf(each)]))
}

/** `max_bytes` as `maxBytes`. */
export function camelCase(name: string): string {
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase())
}
