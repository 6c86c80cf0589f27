import { BASE } from './base-library.ts'
import { BIT } from './bit-library.ts'
import { JSON_LIBRARY } from './json-library.ts'
import { MATH } from './math-library.ts'
import { MESSAGE_LIBRARY } from './message-library.ts'
import { STRING } from './string-library.ts'
import { STRUCT } from './struct-library.ts'
import { Table } from './table.ts'
import { TABLE } from './table-library.ts'
import type { Value } from './values.ts'

/** Returns a table that scripts cannot modify. */
export function frozen(entries: Readonly<Record<string, Value>>): Table {
  const table = Table.of(entries)
  table.isFrozen = true
  return table
}

const STRING_TABLE = frozen(STRING)

/** The metatable of strings, which makes the `string` functions available as methods. */
export const STRING_METATABLE = frozen({ __index: STRING_TABLE })

/** The globals that are the same for all scripts. Each run adds its own, such as `redis`. */
export const LIBRARY = frozen({
  ...BASE,
  bit: frozen(BIT),
  cjson: frozen(JSON_LIBRARY),
  cmsgpack: frozen(MESSAGE_LIBRARY),
  math: frozen(MATH),
  string: STRING_TABLE,
  struct: frozen(STRUCT),
  // `table.unpack` is the name of `unpack` in Lua 5.2 and later.
  table: frozen({ ...TABLE, unpack: BASE['unpack'] }),
})
