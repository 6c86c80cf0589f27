/** Checks the tables of promises in `test/README.md`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { tierOf } from '../../../scripts/testing/suites.ts'
import { readSources } from './source.ts'

/** The gate does not grow: a new journey extends or replaces one. */
const JOURNEYS_MAX = 21

const page = readFileSync(join(import.meta.dirname, '../../README.md'), 'utf8')
const files = readSources('test').filter(({ path }) => path.endsWith('.test.ts'))
const journeys = files
  .filter(({ path, text }) => /'ci']|@module-tag ci/.test(text) && tierOf(path) === 'heavy')
  .map(({ path }) => path)

function promisesIn(text: string) {
  const pathsIn = (cell) => (cell.match(/[^`, ]+/g) ?? []).map((name) => `test/${name}.test.ts`)
  return text.match(/^\| (?!Promise ).*/gm).map((row) => {
    const [, promise, gate, others] = row.split('|')
    return { promise, gate: pathsIn(gate), others: pathsIn(others) }
  })
}

test('every guard exists', () => {
  const named = promisesIn(page).flatMap(({ gate, others }) => [...gate, ...others])
  expect(named.length).toBeGreaterThan(30)
  expect(named.filter((name) => !files.some(({ path }) => path === name))).toEqual([])
})

test('each promise about data or access has a guard in the gate', () => {
  const section = page.split(/^## /m).find((text) => text.startsWith('Data and access'))
  expect(promisesIn(section).filter(({ gate }) => gate.length === 0)).toEqual([])
})

test('the journeys are exactly the heavy guards of the gate, and do not grow', () => {
  const guards = promisesIn(page).flatMap(({ gate }) => gate)
  expect(new Set(journeys)).toEqual(new Set(guards.filter((path) => tierOf(path) === 'heavy')))
  expect(journeys.length).toBeLessThanOrEqual(JOURNEYS_MAX)
})
