/** Tables of the keys of a `z.strictObject`, read from its source: each key's comment is its help. */
import { readFileSync } from 'node:fs'
import { code, sentence, table } from './markdown.ts'

/** The table of the object that begins first after the text `start` in a file below `src`. */
export function keysTable(file: string, start: string): string {
  const source = readFileSync(new URL(`../../src/${file}`, import.meta.url), 'utf8')
  const at = source.indexOf(start)
  const [, indent = '', body = ''] = /\{\n( +)(.*)/s.exec(source.slice(at)) ?? []
  if (at < 0 || body === '') throw new Error(`src/${file} has no object after "${start}"`)
  const [members = ''] = `${indent}${body}`.split(new RegExp(`^(?!${indent})`, 'm'))
  // A member is its comment, its key, and the lines up to the next comment or key of this depth.
  const member = new RegExp(
    `^(?:${indent}/\\*\\*(.*?)\\*/\\n)?${indent}(\\w+): (.*?)(?=^${indent}[\\w/.]|(?![^]))`,
    'gms',
  )
  const rows = [...members.matchAll(member)].map(([, comment, key = '', schema = '']) => {
    if (comment === undefined) throw new Error(`src/${file}: the key ${key} needs a comment`)
    const name = key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
    const help = comment.replace(/\s*\n\s*\*?\s*/g, ' ').trim()
    return [code(name), code(defaultIn(schema, source)), sentence(help)]
  })
  return table(['Key', 'Default', 'Meaning'], rows)
}

/** The default as TOML has it; empty if there is none, or if it is an empty list or table. */
function defaultIn(schema: string, source: string): string {
  const [, byMethod, byFunction] =
    /\.default\(('[^']*'|[^()]*)\)|^z\.(?:_default|prefault)\(.*,\s*([^,]+?),?\s*\),\s*$/s.exec(
      schema,
    ) ?? []
  const written = byMethod ?? byFunction ?? ''
  const constant = /^[A-Z_]+$/.test(written) && new RegExp(`const ${written} = (.*)`).exec(source)
  const value = (constant ? constant[1] : written) ?? ''
  if (value === '[]' || value === '{}') return ''
  return value.startsWith("'") ? value.replaceAll("'", '"') : value.replace(' * ', ' ')
}
