/** Maps the parts of an error message to form fields, and replaces field names with labels. */

import { normalizeName } from '../../base/text.ts'
import type { InvalidInput } from '../../slice/index.ts'
import type { Problem } from '../api/api-error.ts'

export type FormField = { readonly name: string; readonly label: string; readonly value: string }

export type PlacedErrors = {
  /** Error messages, keyed by field name. */
  readonly byField: ReadonlyMap<string, string>
  /** The parts of the message that match no field. Empty if every part matched. */
  readonly rest: string
}

/** An error in a single field, thrown by a form's own validation. */
export class FieldError extends Error {
  readonly field: string

  constructor(field: string, message: string) {
    super(message)
    this.field = field
  }
}

/**
 * Matches a camelCase or snake_case name, unless it is quoted, is a command's placeholder, continues
 * a path or name, or is a Maven term.
 */
const MULTI_WORD_NAME = /(?<![\w"'./<-])(?!groupId|artifactId)[a-z]+(?:[A-Z_][a-z]+)+\b/g

/** Assigns each invalid input of a problem to a field. A field shows only its first error. */
export function placeErrors(
  problem: Pick<Problem, 'detail' | 'issues' | 'inputs'>,
  fields: readonly FormField[],
): PlacedErrors {
  const fullMessage = problem.issues ?? problem.detail
  const byField = new Map<string, string>()
  const rest: string[] = []
  for (const input of problem.inputs ?? [asInput(fullMessage)]) {
    const placed = placeByName(input, fields) ?? placeByValue(input, fields)
    if (placed === undefined) rest.push(input.text)
    else if (!byField.has(placed.name)) byField.set(placed.name, withLabels(placed.text, fields))
  }
  if (rest.length === 0) return { byField, rest: '' }
  const unplaced = byField.size === 0 ? fullMessage : asSentence(rest.join('; '))
  return { byField, rest: withLabels(unplaced, fields) }
}

/** Makes an input of an error that lists none. It may begin with the value: `"a b" is not valid`. */
function asInput(message: string): InvalidInput {
  return { name: '', value: /^(["'])(.+?)\1(?!\w)/.exec(message)?.[2], text: message }
}

function placeByName({ name: path, text }: InvalidInput, fields: readonly FormField[]) {
  const names = path.split('.').map(normalizeName)
  const field = fields.find(({ name }) => names.includes(normalizeName(name)))
  if (field === undefined) return undefined
  const prefix = `${path}: `
  if (!text.startsWith(prefix)) return { name: field.name, text: asSentence(text) }
  const message = text.slice(prefix.length)
  return { name: field.name, text: asSentence(`“${field.label}”: ${message}`) }
}

function asSentence(text: string): string {
  return /[.?]$/.test(text) ? text : `${text}.`
}

/** Places an error at the field that has the rejected value, unless several fields have it. */
function placeByValue({ value, text }: InvalidInput, fields: readonly FormField[]) {
  if (!value) return undefined
  const [field, ...others] = fields.filter((candidate) => candidate.value === value)
  if (field === undefined || others.length > 0) return undefined
  return { name: field.name, text }
}

/**
 * Replaces field names such as `keepAge` and `keep_age` with their labels. Single-word names are
 * left alone, since they may be ordinary English.
 */
function withLabels(text: string, fields: readonly FormField[]): string {
  return text.replace(MULTI_WORD_NAME, (word) => {
    const field = fields.find(({ name }) => normalizeName(name) === normalizeName(word))
    return field === undefined ? word : `“${field.label}”`
  })
}
