import { utf8 } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { TomlFile, type TomlRefusal } from '../../base/toml.ts'
import { readSettings } from '../../slice/index.ts'
import { type Blueprint, BlueprintFile, readBlueprint } from './blueprint.ts'
import type { Fault } from './fault.ts'
import { readLeniently, withDecimalsAsText } from './file-text.ts'
import { keyOf } from './slice-spec.ts'

/** A parsed blueprint with its text, and the lines of its keys. */
export type Written = {
  readonly text: string
  readonly blueprint: Blueprint
  readonly lineOf: (path: readonly PropertyKey[]) => number
}

export type FaultAt = { readonly line?: number | undefined; readonly detail: string }

/** Reads a blueprint's file, or returns all its faults, each with its line. */
export function parseBlueprint(file: Uint8Array): Result<Written, readonly FaultAt[]> {
  const { written, faults } = examineBlueprint(file)
  return written === undefined || faults.length > 0 ? err(faults) : ok(written)
}

/** All faults of a file, and what it describes apart from them, for the checks that a node adds. */
export function examineBlueprint(bytes: Uint8Array): {
  readonly faults: readonly FaultAt[]
  readonly written?: Written
} {
  const { errors, file } = readLeniently(bytes, readBlueprintTable)
  if (file === undefined) return { faults: errors }
  const lineOf = (path: readonly PropertyKey[]) => file.lineOf(path)
  const located = ({ path, detail }: Fault) => ({ line: lineOf(path), detail })
  const { settings, invalid } = validSettings(tableOf(file))
  if (errors.length > 0) {
    // What seems to be missing may be on a line that could not be read.
    const others = invalid.filter(({ detail }) => !detail.endsWith('is missing'))
    return { faults: inOrder([...errors, ...others.map(located)]) }
  }
  if (settings === undefined) return { faults: inOrder(invalid.map(located)) }
  const { blueprint, faults } = readBlueprint(settings)
  // A default that stands in for an invalid value must cause no fault of its own.
  const isInvalid = (...path: string[]) =>
    invalid.some((fault) => path.every((part, at) => fault.path[at] === part))
  const further = faults.filter(({ path: [, artifact = ''], detail }) => {
    return !(detail.startsWith('there is no port') && isInvalid('slices', artifact, 'ports'))
  })
  const slices = blueprint.slices.map((slice) =>
    isInvalid('slices', keyOf(slice)) ? { ...slice, instances: 0 } : slice,
  )
  const routes = blueprint.name === UNNAMED && invalid.length > 0 ? [] : blueprint.routes
  return {
    faults: inOrder([...invalid, ...further].map(located)),
    written: { text: file.text, blueprint: { ...blueprint, slices, routes }, lineOf },
  }
}

/** Sorts faults by their lines. */
export function inOrder(faults: readonly FaultAt[]): readonly FaultAt[] {
  return faults.toSorted((a, b) => (a.line ?? 0) - (b.line ?? 0))
}

/** Reads the settings without those that are invalid, which it removes from `table`. */
function validSettings(table: Table) {
  let read = readSettings(BlueprintFile, table)
  const invalid = (read.issues ?? []).map(({ path = [], message }): Fault => {
    return { path: path.map(String), detail: message }
  })
  for (let round = 0; read.issues !== undefined && round < ROUNDS_MAX; round++) {
    for (const { path = [] } of read.issues) remove(table, path.map(String), round > 0)
    table['blueprint'] = { name: UNNAMED, ...(table['blueprint'] as Table | undefined) }
    table['slices'] ??= {}
    read = readSettings(BlueprintFile, table)
  }
  return { invalid, settings: read.issues === undefined ? read.value : undefined }
}

const UNNAMED = 'the-blueprint'

/** A value goes first, then the table that lacks it. */
const ROUNDS_MAX = 3

/** Removes the value at `path`, with its list. If it is missing, `orTable` removes its table. */
function remove(table: Table, [key = '', ...rest]: readonly string[], orTable: boolean): void {
  const inner = table[key]
  const [next] = rest
  if (next === undefined || !isTable(inner)) delete table[key]
  else if (Object.hasOwn(inner, next)) remove(inner, rest, orTable)
  else if (orTable) delete table[key]
}

/**
 * The tables of a blueprint's file, not checked yet. Routes may also be written without quotes and
 * with an arrow, `POST:/api/orders => place-order:placeOrder(body)`, though that is not TOML.
 */
export function readBlueprintTable(file: Uint8Array): Result<TomlFile, TomlRefusal> {
  const read = TomlFile.read(file)
  if (read.ok) return read
  const text = new TextDecoder('utf-8').decode(file)
  const quoted = text.replace(ARROW, '"$1" = "$2"')
  return quoted === text ? read : TomlFile.read(utf8(quoted))
}

const ARROW =
  /^[ \t]*"?((?:[A-Za-z]+:)?(?:[\w-]+\.|\*\.)*[\w-]*\/[^\s"]*)"?[ \t]*=>?[ \t]*"?([\w.-]+(?::[^"#\n]*?)?)"?(?=[ \t]*(?:#.*)?$)/gm

type Table = Record<string, unknown>

function isTable(value: unknown): value is Table {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The file's tables with each slice as a table: `"g:a:v" = 3` is short for `{ instances = 3 }`. */
function tableOf(file: TomlFile): Table {
  const table: Table = copyOf(file.table)
  const { slices } = table
  if (!isTable(slices)) return table
  const asText = withDecimalsAsText(file)['slices'] as Record<string, Table>
  for (const [artifact, given] of Object.entries(slices)) {
    if (typeof given !== 'object') slices[artifact] = { instances: given }
    if (!isTable(given)) continue
    for (const key of Object.keys(given).filter((name) => /^(env|args)$/i.test(name))) {
      given[key] = asText[artifact]?.[key] ?? given[key]
    }
  }
  return table
}

/** Copies all tables, so that invalid settings can be removed. */
function copyOf(table: Readonly<Table>): Table {
  const entries = Object.entries(table).map(([key, value]) => {
    return [key, isTable(value) && !(value instanceof Date) ? copyOf(value) : value]
  })
  return Object.fromEntries(entries)
}
