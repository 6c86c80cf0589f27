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

/** A table that scripts cannot change. */
export function frozen(entries: Readonly<Record<string, Value>>): Table {
  const table = Table.of(entries)
  table.isFrozen = true
  return table
}

const TEXTS = frozen(STRING)

/** The metatable of texts, which gives them their methods. */
export const TEXT_METATABLE = frozen({ __index: TEXTS })

/** What scripts have besides `redis`. */
export const LIBRARY = frozen({
  ...BASE,
  bit: frozen(BIT),
  cjson: frozen(JSON_LIBRARY),
  cmsgpack: frozen(MESSAGE_LIBRARY),
  math: frozen(MATH),
  string: TEXTS,
  struct: frozen(STRUCT),
  // Later versions of Lua have `unpack` here.
  table: frozen({ ...TABLE, unpack: BASE['unpack'] }),
})
