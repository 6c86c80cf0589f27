import { Closure, type Code } from './closure.ts'
import { compile } from './compiler.ts'
import { LIBRARY, TEXT_METATABLE } from './library.ts'
import { parse } from './parser.ts'
import { type Guard, Run } from './run.ts'
import type { Table } from './table.ts'
import { firstOf, type Value } from './values.ts'

/** A script that is ready to run. */
export type Script = { readonly code: Code; readonly letters: number }

/** Throws a `ScriptFault` if it is not in the language. */
export function compileScript(source: string): Script {
  const body = parse(source.replace(ENGINE, ''))
  return { code: compile(body, LIBRARY), letters: source.length }
}

/** The first line may name the language. */
const ENGINE = /^#!lua[^\n]*/

/** With these global variables besides those of the library. */
export function newRun(globals: Table, guard?: Guard): Run {
  return new Run(globals, TEXT_METATABLE, guard)
}

/** Runs a script, and returns its first value. Throws a `ScriptFault`. */
export function runScript({ code }: Script, run: Run): Value {
  return firstOf(new Closure(code, []).call(run, []))
}
