/** Documents the keys of a `z.strictObject` from its source. A key's comment is its help text. */
import { readFileSync } from 'node:fs'
import { code, sentence, table } from './markdown.ts'

/**
 * Returns the key table for the first object after the text `start`. `file` is relative to `src`.
 */
export function keysTable(file: string, start: string): string {
  const url = new URL(`../../src/${file}`, import.meta.url)
  const source = readFileSync(url, 'utf8')
  const startIndex = source.indexOf(start)
  const [, indent = '', body = ''] = /\{\n( +)(.*)/s.exec(source.slice(startIndex)) ?? []
  if (startIndex < 0 || body === '') throw new Error(`src/${file} has no object after "${start}"`)
  // The object ends at the first line that is indented less than its first member.
  const objectEnd = new RegExp(`^(?!${indent})`, 'm')
  const [members = ''] = `${indent}${body}`.split(objectEnd)
  const optionalComment = `(?:${indent}/\\*\\*(.*?)\\*/\\n)?`
  const keyAndSchema = `${indent}(\\w+): (.*?)`
  const nextMemberOrEnd = `(?=^${indent}[\\w/.]|(?![^]))`
  const member = new RegExp(`^${optionalComment}${keyAndSchema}${nextMemberOrEnd}`, 'gms')
  const rows = [...members.matchAll(member)].map(([, comment, key = '', schema = '']) => {
    if (comment === undefined) throw new Error(`src/${file}: the key ${key} needs a comment`)
    const name = key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
    const help = comment.replace(/\s*\n\s*\*?\s*/g, ' ').trim()
    return [code(name), code(parseDefault(schema, url)), sentence(help)]
  })
  return table(['Key', 'Default', 'Meaning'], rows)
}

/**
 * Returns a key's default in TOML syntax, or '' if there is none or it is an empty list or table.
 */
function parseDefault(schema: string, file: URL): string {
  // Matches `.default(value)`, `z._default(schema, value)` and `z.prefault(schema, value)`.
  const defaultCall =
    /\.default\(('[^']*'|[^()]*)\)|^z\.(?:_default|prefault)\(.*,\s*([^,]+?),?\s*\),\s*$/s
  const [, methodArgument, functionArgument] = defaultCall.exec(schema) ?? []
  const expression = methodArgument ?? functionArgument ?? ''
  const isConstant = /^[A-Z_]+$/.test(expression)
  const value = isConstant ? constantValue(expression, file) : expression
  if (value === '[]' || value === '{}') return ''
  if (value.startsWith("'")) return value.replaceAll("'", '"')
  // A product of a number and a unit, such as `20 * GiB`, is shown as `20 GiB`.
  return value.replace(' * ', ' ')
}

/** Returns the source text of a constant that `file` declares or imports. */
function constantValue(name: string, file: URL): string {
  const source = readFileSync(file, 'utf8')
  const [, value] = new RegExp(`const ${name} = (.*)`).exec(source) ?? []
  if (value !== undefined) return value
  const [, path] = new RegExp(`\\b${name}\\b[^{}]*\\} from '(.*)'`).exec(source) ?? []
  if (path === undefined) throw new Error(`${file.pathname} neither declares nor imports ${name}`)
  return constantValue(name, new URL(path, file))
}
