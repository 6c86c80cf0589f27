import { utf8 } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { TomlFile, type TomlRefusal } from '../../base/toml.ts'
import { decodeUserText } from '../../base/user-text.ts'
import { readSettings } from '../../slice/index.ts'
import { type Blueprint, BlueprintFile, readBlueprint } from './blueprint.ts'
import type { Fault } from './fault.ts'
import { readLeniently, withDecimalsAsText } from './file-text.ts'
import { keyOf } from './slice-spec.ts'

/** A parsed blueprint with its source text and the line numbers of its keys. */
export type ParsedBlueprint = {
  readonly text: string
  readonly blueprint: Blueprint
  readonly lineOf: (path: readonly PropertyKey[]) => number
}

export type FaultAt = Omit<Fault, 'path'> & { readonly line?: number | undefined }

/** Parses a blueprint file, or returns all its errors with their line numbers. */
export function parseBlueprint(file: Uint8Array): Result<ParsedBlueprint, readonly FaultAt[]> {
  const { written, faults } = examineBlueprint(file)
  return written === undefined || faults.length > 0 ? err(faults) : ok(written)
}

/**
 * Parses a blueprint file leniently. Returns all errors together with the valid parts, on which a
 * node can run further checks.
 */
export function examineBlueprint(bytes: Uint8Array): {
  readonly faults: readonly FaultAt[]
  readonly written?: ParsedBlueprint
} {
  const { errors, file } = readLeniently(bytes, readBlueprintTable)
  if (file === undefined) return { faults: errors }
  const lineOf = (path: readonly PropertyKey[]) => file.lineOf(path)
  const withLine = ({ path, detail }: Fault) => ({ line: lineOf(path), detail })
  const { settings, invalid } = readValidSettings(expandTables(file))
  if (errors.length > 0) {
    // A setting that seems to be missing may be on a line that could not be parsed.
    const others = invalid.filter(({ kind }) => kind !== 'missing')
    return { faults: sortByLine([...errors, ...others.map(withLine)]) }
  }
  if (settings === undefined) return { faults: sortByLine(invalid.map(withLine)) }
  const { blueprint, faults } = readBlueprint(settings)
  const isInvalid = (...path: string[]) =>
    invalid.some((fault) => path.every((part, index) => fault.path[index] === part))

  // Defaults have replaced the invalid values, and must not cause follow-up errors.
  const semanticFaults = faults.filter(({ path: [, sliceKey = ''], kind }) => {
    const isFollowUp = kind === 'unknown-port' && isInvalid('slices', sliceKey, 'ports')
    return !isFollowUp
  })
  // A slice with invalid settings gets no instances, so that its defaults cause no placement errors.
  const slices = blueprint.slices.map((slice) =>
    isInvalid('slices', keyOf(slice)) ? { ...slice, instances: 0 } : slice,
  )
  // Under the placeholder name, the routes would conflict with those of the real blueprint.
  const hasPlaceholderName = blueprint.name === UNNAMED && invalid.length > 0
  const routes = hasPlaceholderName ? [] : blueprint.routes
  return {
    faults: sortByLine([...invalid, ...semanticFaults].map(withLine)),
    written: { text: file.text, blueprint: { ...blueprint, slices, routes }, lineOf },
  }
}

/** Sorts errors by line number. */
export function sortByLine(faults: readonly FaultAt[]): readonly FaultAt[] {
  return faults.toSorted((a, b) => (a.line ?? 0) - (b.line ?? 0))
}

/** Parses the valid settings. Invalid settings are removed from `table` and returned as errors. */
function readValidSettings(table: Table) {
  let read = readSettings(BlueprintFile, table)
  const invalid = (read.issues ?? []).map(({ path = [], message, kind }): Fault => {
    return { path: path.map(String), detail: message, kind }
  })
  for (let round = 0; read.issues !== undefined && round < ROUNDS_MAX; round++) {
    const removesTable = round > 0
    for (const { path = [] } of read.issues) remove(table, path.map(String), { removesTable })
    table['blueprint'] = { name: UNNAMED, ...(table['blueprint'] as Table | undefined) }
    table['slices'] ??= {}
    read = readSettings(BlueprintFile, table)
  }
  return { invalid, settings: read.issues === undefined ? read.value : undefined }
}

/** Placeholder for a missing or invalid name, so that the rest of the file can be checked. */
const UNNAMED = 'the-blueprint'

/** Limit on removal rounds. An invalid value is removed first, then the table that required it. */
const ROUNDS_MAX = 3

/**
 * Removes the value at `path`, or the whole array that contains it. If the value is missing and
 * `removesTable` is set, removes its enclosing table instead.
 */
function remove(table: Table, path: readonly string[], options: { removesTable: boolean }): void {
  const [key = '', ...rest] = path
  const inner = table[key]
  const [next] = rest
  if (next === undefined || !isTable(inner)) delete table[key]
  else if (Object.hasOwn(inner, next)) remove(inner, rest, options)
  else if (options.removesTable) delete table[key]
}

/**
 * Parses a blueprint file into unvalidated tables. Also accepts routes without quotes and with an
 * arrow, as in `POST:/api/orders => place-order:placeOrder(body)`, although that is not valid TOML.
 */
export function readBlueprintTable(file: Uint8Array): Result<TomlFile, TomlRefusal> {
  const read = TomlFile.read(file)
  if (read.ok) return read
  const text = decodeUserText(file)
  const quoted = text.replace(ARROW_ROUTE, '"$1" = "$2"')
  return quoted === text ? read : TomlFile.read(utf8(quoted))
}

/** `[method:][host]/path` */
const ROUTE_KEY = /(?:[A-Za-z]+:)?(?:[\w-]+\.|\*\.)*[\w-]*\/[^\s"]*/.source
/** `slice[:call]` */
const ROUTE_TARGET = /[\w.-]+(?::[^"#\n]*?)?/.source

/** A route line with `=` or `=>`, optional quotes and an optional comment. Captures both sides. */
const ARROW_ROUTE = new RegExp(
  String.raw`^[ \t]*"?(${ROUTE_KEY})"?[ \t]*=>?[ \t]*"?(${ROUTE_TARGET})"?(?=[ \t]*(?:#.*)?$)`,
  'gm',
)

type Table = Record<string, unknown>

function isTable(value: unknown): value is Table {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/**
 * Returns a copy of the file's tables with the slice shorthand expanded, so that `"g:a:v" = 3` sets
 * `instances`. Decimal numbers in `env` and `args` keep their source text.
 */
function expandTables(file: TomlFile): Table {
  const table: Table = copyTable(file.table)
  const { slices } = table
  if (!isTable(slices)) return table
  const asText = withDecimalsAsText(file)['slices'] as Record<string, Table>
  for (const [sliceKey, sliceSettings] of Object.entries(slices)) {
    if (typeof sliceSettings !== 'object') slices[sliceKey] = { instances: sliceSettings }
    if (!isTable(sliceSettings)) continue
    for (const key of Object.keys(sliceSettings).filter((name) => /^(env|args)$/i.test(name))) {
      sliceSettings[key] = asText[sliceKey]?.[key] ?? sliceSettings[key]
    }
  }
  return table
}

/** Copies nested tables, so that invalid settings can be removed without changing the original. */
function copyTable(table: Readonly<Table>): Table {
  const entries = Object.entries(table).map(([key, value]) => {
    const isNestedTable = isTable(value) && !(value instanceof Date)
    return [key, isNestedTable ? copyTable(value) : value]
  })
  return Object.fromEntries(entries)
}
