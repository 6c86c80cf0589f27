import { Closure, type Code } from './closure.ts'
import { compile } from './compiler.ts'
import { LIBRARY, STRING_METATABLE } from './library.ts'
import { parse } from './parser.ts'
import { type Guard, Run } from './run.ts'
import type { Table } from './table.ts'
import { firstOf, type Value } from './values.ts'

/** A compiled script, and the length of its source. */
export type Script = { readonly code: Code; readonly sourceLength: number }

/** Compiles a script. Throws a `ScriptFault` on a syntax error. */
export function compileScript(source: string): Script {
  const body = parse(source.replace(SHEBANG, ''))
  return { code: compile(body, LIBRARY), sourceLength: source.length }
}

/** Optional first line that names the script's language. */
const SHEBANG = /^#!lua[^\n]*/

/** Creates the state for one execution. `globals` are available in addition to the library. */
export function newRun(globals: Table, guard?: Guard): Run {
  return new Run(globals, STRING_METATABLE, guard)
}

/** Runs a script, and returns its first value. Throws a `ScriptFault`. */
export function runScript({ code }: Script, run: Run): Value {
  return firstOf(new Closure(code, []).call(run, []))
}
