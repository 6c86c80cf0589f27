import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { factsOf, readSources, type SourceFile } from './source.ts'

/** Words that name no idea. In names of files and folders, and as parts of declared names. */
const EMPTY_FILE_NAME = /^(utils?|helpers?|common|misc|managers?|impl|abstract)$/
const EMPTY_NAME = /(Utils?|Helpers?|Managers?|Impl)$|^(Abstract|Base)[A-Z][a-z]/

/** What silences a checker or puts work off. */
const EXCUSE = /biome-ignore|@ts-(ignore|expect-error|nocheck)|\b(TODO|FIXME|XXX)\b/

/** Every file in `files` that is badly named, or asks for an exception. */
function formViolations(files: readonly SourceFile[]): string[] {
  return files.flatMap((file) => {
    const lines = file.text.split('\n')
    const violations: string[] = []
    const words = posix
      .relative('.', file.path)
      .split('/')
      .slice(1)
      .flatMap((part) => part.split(/[.-]/))
    for (const word of words.filter((word) => EMPTY_FILE_NAME.test(word))) {
      violations.push(`${file.path} has "${word}" in its name, which names no idea`)
    }
    if (!file.path.startsWith('src/')) return violations
    const { declared, packedLines } = factsOf(file)
    for (const line of packedLines) {
      violations.push(`${file.path}:${line} spreads a literal or this: name the members instead`)
    }
    for (const { name, line } of declared) {
      if (!EMPTY_NAME.test(name)) continue
      violations.push(`${file.path}:${line} declares ${name}, a name without an idea`)
    }
    lines.forEach((text, index) => {
      const excuse = EXCUSE.exec(text)?.[0]
      if (excuse !== undefined) violations.push(`${file.path}:${index + 1} has a ${excuse}`)
    })
    return violations
  })
}

test('the files keep to the rules of naming', () => {
  expect(formViolations(readSources('src', 'test'))).toEqual([])
})

test.each([
  ['src/a/utils.ts', '', '"utils" in its name'],
  ['src/a/string-helpers.ts', '', '"helpers" in its name'],
  ['src/common/text.ts', '', '"common" in its name'],
  ['test/a/misc.test.ts', '', '"misc" in its name'],
  ['src/a/a.ts', 'export class SliceManager {}', 'declares SliceManager'],
  ['src/a/a.ts', 'export class StoreImpl {}', 'declares StoreImpl'],
  ['src/a/a.ts', 'export type AbstractStore = 1', 'declares AbstractStore'],
  ['src/a/a.ts', 'export interface BaseStore {}', 'declares BaseStore'],
  ['src/a/a.ts', 'export function pathUtil() {}', 'declares pathUtil'],
  ['src/a/a.ts', 'const a = { ...{ b, c }, d }', 'a.ts:1 spreads a literal'],
  ['src/a/a.ts', 'const a = [\n  ...[1, 2],\n]', 'a.ts:2 spreads a literal'],
  ['src/a/a.ts', 'class A { b = new B({ ...this }) }', 'spreads a literal or this'],
  ['src/a/a.ts', '// TODO later', 'a.ts:1 has a TODO'],
  ['src/a/a.ts', '// @ts-expect-error', 'has a @ts-expect-error'],
  ['src/a/a.ts', '// biome-ignore lint: because', 'has a biome-ignore'],
])('refuses %s (case %#)', (path, text, violation) => {
  expect(formViolations([{ path, text }])).toEqual([expect.stringContaining(violation)])
})

test('accepts names that keep to the rules', () => {
  const text = 'export const baseUrl = 1, BASE = 2, implied = 3, TODOS = 4\n'
  expect(formViolations([{ path: 'src/base/newline.ts', text }])).toEqual([])
})
