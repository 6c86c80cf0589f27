/**
 * Maps the parts of an error message to form fields, and replaces field names with labels. Pure.
 */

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

/** The node lists invalid inputs as `path: message; path: message.` */
const ISSUE_SEPARATOR = /; (?=[\w.]+: )/
const ISSUE = /^([\w.]+): (.*?)\.?$/s

export function placeErrors(detail: string, fields: readonly FormField[]): PlacedErrors {
  const byField = new Map<string, string>()
  const rest: string[] = []
  for (const issue of detail.split(ISSUE_SEPARATOR)) {
    const placed = placeByPath(issue, fields) ?? placeByValue(issue, fields)
    if (placed === undefined) rest.push(withLabels(issue, fields))
    else if (!byField.has(placed.name)) byField.set(placed.name, withLabels(placed.text, fields))
  }
  return { byField, rest: rest.join('; ') }
}

function placeByPath(issue: string, fields: readonly FormField[]) {
  const [, path = '', message = ''] = ISSUE.exec(issue) ?? []
  const names = path.split('.').map(normalizeName)
  const field = fields.find(({ name }) => names.includes(normalizeName(name)))
  if (field === undefined) return undefined
  const separator = /^(?:must|is|has) /.test(message) ? '' : ':'
  return { name: field.name, text: `“${field.label}”${separator} ${message}.` }
}

/** Matches an error that starts with the value of exactly one field: `"My repo" is not valid`. */
function placeByValue(issue: string, fields: readonly FormField[]) {
  const [field, ...others] = fields.filter(
    ({ value }) => value !== '' && [`"${value}"`, `'${value}'`].some((it) => issue.startsWith(it)),
  )
  if (field === undefined || others.length > 0) return undefined
  return { name: field.name, text: issue }
}

/**
 * Replaces field names such as `keepAge` and `keep_age` with their labels. Single-word names are
 * left alone, since they may be ordinary English.
 */
function withLabels(text: string, fields: readonly FormField[]): string {
  return text.replace(/(?<![\w"'./-])[a-z]+(?:[A-Z_][a-z]+)+\b/g, (word) => {
    const field = fields.find(({ name }) => normalizeName(name) === normalizeName(word))
    return field === undefined ? word : `“${field.label}”`
  })
}

function normalizeName(name: string): string {
  return name.toLowerCase().replace(/[_-]/g, '')
}
