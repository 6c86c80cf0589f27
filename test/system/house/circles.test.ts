import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { factsOf, readSources, type SourceFile } from './source.ts'

/** Lua defines its values recursively: tables and functions hold values, and are values. */
const LUA_VALUES = /^src\/cache\/lua\/(values|table|closure|run)\.ts$/

/** A circle for each import that closes one. The linter finds only those that exist at run time. */
function circlesIn(files: readonly SourceFile[]): string[][] {
  const imports = new Map(files.map((file) => [file.path, importedBy(file)]))
  const circles: string[][] = []
  const done = new Set<string>()
  const visit = (path: string, trail: readonly string[]) => {
    if (trail.includes(path)) circles.push(trail.slice(trail.indexOf(path)))
    if (trail.includes(path) || done.has(path)) return
    for (const next of imports.get(path) ?? []) visit(next, [...trail, path])
    done.add(path)
  }
  for (const path of imports.keys()) visit(path, [])
  return circles
}

function importedBy(file: SourceFile): Set<string> {
  const paths = factsOf(file).imports.flatMap(({ specifier }) =>
    specifier?.startsWith('.') ? posix.join(posix.dirname(file.path), specifier) : [],
  )
  return new Set(paths)
}

test('no file imports itself through others, not even for types', () => {
  const circles = circlesIn(readSources('src'))
  expect(circles.filter((circle) => !circle.every((path) => LUA_VALUES.test(path)))).toEqual([])
})

test('finds a circle that a type closes', () => {
  const files = [
    { path: 'src/a/a.ts', text: "import { b } from '../b/b.ts'" },
    { path: 'src/b/b.ts', text: "import type { A } from '../a/a.ts'" },
    { path: 'src/b/c.ts', text: "import { b } from './b.ts'" },
  ]
  expect(circlesIn(files)).toEqual([['src/a/a.ts', 'src/b/b.ts']])
})
