import * as z from 'zod/mini'
import { nearest } from '../base/nearest.ts'
import { normalizeName, snakeCase } from '../base/text.ts'
import type { Schema, SchemaIssue, SchemaResult } from './definition.ts'

/**
 * The Standard Schema vendor of `settingsSchema`. Its issues already name the setting, whereas
 * callers must add the name to the issues of other vendors.
 */
export const SETTINGS_VENDOR = 'aether'

/** Wraps a zod schema as a Standard Schema that validates with `readSettings`. */
export function settingsSchema<T>(schema: z.core.$ZodType<T>): Schema<T> {
  const validate = (input: unknown) => readSettings(schema, input)
  return { '~standard': { version: 1, vendor: SETTINGS_VENDOR, validate } }
}

/**
 * Validates a TOML table against a zod schema with camelCase keys. Accepts unambiguous spelling
 * variants, such as `Admin_Only` or `type = "Hosted"`. Each issue names the given value and what is
 * allowed, and its path is spelled as in the table.
 */
export function readSettings<T>(schema: z.core.$ZodType<T>, input: unknown): SchemaResult<T> {
  const table = deepCopy(input)
  for (;;) {
    const parsed = z.safeParse(schema, table, { error: messageFor })
    if (parsed.success) return { value: parsed.data }
    const { issues } = parsed.error
    let isChanged = false
    for (const issue of issues) {
      if (fixSpelling(table, issue)) isChanged = true
    }
    if (!isChanged) return { issues: issues.flatMap((issue) => describeIssue(issue, input)) }
  }
}

/** Reports whether two names differ only in letter case and word separators. */
export function isSameName(a: string, b: string): boolean {
  return normalizeName(a) === normalizeName(b)
}

/**
 * Returns the message for a zod issue, which describes the expected form of the value. For unknown
 * keys it returns the list that `validKeysOf` reads. A message defined in the schema takes
 * precedence.
 */
function messageFor(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case 'unrecognized_keys':
      return Object.keys((issue.inst as z.ZodMiniObject)._zod.def.shape)
        .map(snakeCase)
        .join(', ')
    case 'invalid_value':
    case 'invalid_union':
      return `must be ${formatAlternatives(valuesOf(issue))}`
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

/**
 * Returns the keys that the table's schema allows. zod removes the schema from a finished issue, so
 * `messageFor` stores the keys in the issue's `message` field.
 */
function validKeysOf(issue: z.core.$ZodIssueUnrecognizedKeys): readonly string[] {
  return issue.message.split(', ')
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

function formatAlternatives(values: readonly string[]): string {
  const all = values.map((value) => JSON.stringify(value))
  if (all.length < 2) return all.join('')
  return `${all.slice(0, -1).join(', ')} or ${all.at(-1)}`
}

/** Fixes an issue in place if only the spelling is wrong. Reports whether it changed the table. */
function fixSpelling(table: unknown, issue: z.core.$ZodIssue): boolean {
  const { path } = issue
  if (issue.code === 'unrecognized_keys') {
    let isChanged = false
    for (const key of validKeysOf(issue)) {
      if (renameKey(valueAt(table, path), camelCase(key))) isChanged = true
    }
    return isChanged
  }
  const parent = valueAt(table, path.slice(0, -1)) as Record<PropertyKey, unknown>
  const last = path.at(-1) ?? ''
  const input = valueAt(table, path)
  // A missing key may be a misspelled discriminator, which must be fixed before the other keys.
  if (input === undefined) return renameKey(parent, String(last))
  const intended = valuesOf(issue).find((value) => isSameName(value, String(input)))
  if (intended === undefined) return false
  parent[last] = intended
  return true
}

/**
 * Renames a key that is a spelling variant of `name` to `name`, unless that key exists. Reports
 * whether it changed the table.
 */
function renameKey(table: unknown, name: string): boolean {
  if (typeof table !== 'object' || table === null || Object.hasOwn(table, name)) return false
  const fields = table as Record<string, unknown>
  const variant = Object.keys(fields).find((key) => isSameName(key, name))
  if (variant === undefined) return false
  fields[name] = fields[variant]
  delete fields[variant]
  return true
}

function describeIssue(issue: z.core.$ZodIssue, input: unknown): SchemaIssue[] {
  const path = pathAsWritten(issue.path, input)
  const name = path.join('.')
  if (issue.code === 'unrecognized_keys') {
    const where = name === '' ? 'valid settings are' : `valid keys in ${name} are`
    const validKeys = validKeysOf(issue)
    return issue.keys.map((key) => ({
      kind: 'unknown-key',
      path: [...path, key],
      message: `unknown key ${key}; ${where} ${validKeys.join(', ')}${suggestion(key, validKeys)}`,
    }))
  }
  if (issue.code === 'custom' && issue.params?.['isSentence'])
    return [{ path, message: issue.message }]
  const value = valueAt(input, path)
  if (value === undefined) {
    return [{ kind: 'missing', path, message: `${name}: ${issue.message}, but is missing` }]
  }
  const omitsValue = issue.code === 'invalid_key' || issue.code === 'too_small'
  const actual = omitsValue ? '' : `, not ${formatValue(value)}`
  const hint = typeof value === 'string' ? suggestion(value, valuesOf(issue)) : ''
  const withoutValue = `${name}: ${issue.message}`
  return [{ path, message: `${withoutValue}${actual}${hint}`, withoutValue }]
}

/** Returns a "did you mean" hint with the most similar name, or an empty string. */
export function suggestion(input: string, names: readonly string[]): string {
  const intended = nearest(input, names)
  return intended === undefined ? '' : `; did you mean ${intended}?`
}

/**
 * Length at which a value in a message is truncated. It is enough to find the value in the file.
 */
const VALUE_LENGTH_MAX = 80

function formatValue(value: unknown): string {
  const text = JSON.stringify(value)
  return text.length > VALUE_LENGTH_MAX ? `${text.slice(0, VALUE_LENGTH_MAX)}…` : text
}

/** Returns the path with keys spelled as in the table. Missing keys are given in snake_case. */
function pathAsWritten(path: readonly PropertyKey[], table: unknown): string[] {
  const writtenPath: string[] = []
  let current = table
  for (const part of path) {
    const name = String(part)
    const keys = typeof current === 'object' && current !== null ? Object.keys(current) : []
    const writtenKey = keys.includes(name) ? name : keys.find((key) => isSameName(key, name))
    writtenPath.push(writtenKey ?? snakeCase(name))
    current = valueAt(current, [writtenKey ?? part])
  }
  return writtenPath
}

/**
 * Returns the value at `path`. A single string may be given instead of a list, so any path into a
 * string yields that string.
 */
function valueAt(table: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce<unknown>((value, part) => {
    if (typeof value === 'string') return value
    const hasKey = typeof value === 'object' && value !== null && Object.hasOwn(value, part)
    return hasKey ? (value as Record<PropertyKey, unknown>)[part] : undefined
  }, table)
}

function deepCopy(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(deepCopy)
  if (typeof value !== 'object' || value === null || value instanceof Date) return value
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, deepCopy(field)]))
}

/** Converts a snake_case name to camelCase: `max_bytes` becomes `maxBytes`. */
export function camelCase(name: string): string {
  return name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase())
}
