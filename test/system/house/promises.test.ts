/** Checks the table of promises in `test/README.md`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readSources } from './source.ts'

/** The files of which `.ci/run` runs only the tagged tests, as `vitest.config.ts` selects them. */
const HEAVY = /\.long\.test\.ts$|^test\/(system\/(clients|nemesis\/scenario)|platform\/cluster)\//

function isInCi({ path, text }): boolean {
  if (path.startsWith('test/system/containers/')) return false
  return !HEAVY.test(path) || /'ci']|@module-tag ci/.test(text)
}

test('CI runs tests of every file that guards a promise', () => {
  const page = readFileSync(join(import.meta.dirname, '../../README.md'), 'utf8')
  const cells = page.match(/(?<=\| )`[^|]+(?=\|$)/gm) ?? []
  const named = cells.flatMap((cell) => cell.match(/[^`, ]+/g))
  expect(named.length).toBeGreaterThan(30)
  const inCi = new Set(
    readSources('test')
      .filter(isInCi)
      .map(({ path }) => path),
  )
  expect(named.filter((name) => !inCi.has(`test/${name}.test.ts`))).toEqual([])
})
