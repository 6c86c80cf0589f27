/** Assigns the parts of an error to the fields of a form, in the words of their labels. Pure. */

export type FormField = { readonly name: string; readonly label: string; readonly value: string }

export type PlacedErrors = {
  /** The messages by field name. */
  readonly byField: ReadonlyMap<string, string>
  /** What belongs to no field; empty if nothing is left. */
  readonly rest: string
}

/** Thrown by a form's own check of one field. */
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
  const names = path.split('.').map(fold)
  const field = fields.find(({ name }) => names.includes(fold(name)))
  if (field === undefined) return undefined
  const joint = /^(?:must|is|has) /.test(message) ? '' : ':'
  return { name: field.name, text: `“${field.label}”${joint} ${message}.` }
}

/** Places an error that begins with the value of one field, as in `"My repo" is not valid`. */
function placeByValue(issue: string, fields: readonly FormField[]) {
  const [field, ...others] = fields.filter(
    ({ value }) => value !== '' && [`"${value}"`, `'${value}'`].some((it) => issue.startsWith(it)),
  )
  return field === undefined || others.length > 0 ? undefined : { name: field.name, text: issue }
}

/** Replaces names such as `keepAge` and `keep_age`. A name of one word may be ordinary English. */
function withLabels(text: string, fields: readonly FormField[]): string {
  return text.replace(/(?<![\w"'./-])[a-z]+(?:[A-Z_][a-z]+)+\b/g, (word) => {
    const field = fields.find(({ name }) => fold(name) === fold(word))
    return field === undefined ? word : `“${field.label}”`
  })
}

function fold(name: string): string {
  return name.toLowerCase().replace(/[_-]/g, '')
}
