import { globSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { heavyTestsOf } from '../../../scripts/testing/changed.ts'
import { selectTests } from '../../../scripts/testing/selection.ts'

const QUICK = 'test/cache/a.test.ts'
const SLOW = 'test/cache/b.slow.test.ts'
const LONG = 'test/cache/c.long.test.ts'
const CLIENT = 'test/system/clients/mirror.test.ts'
const IMAGE = 'test/system/containers/image.test.ts'
const FILES = [QUICK, SLOW, LONG, CLIENT, IMAGE, 'test/cache-keys/a.test.ts']

describe('npm test', () => {
  test.each([
    [LONG, false, [LONG]],
    [`${CLIENT}:12`, false, [`${CLIENT}:12`]],
    ['b.slow', false, [SLOW]],
    ['test/cache', false, [QUICK]],
    ['test/cache', true, [QUICK, SLOW, LONG]],
    ['test/system', true, [CLIENT]],
    ['test/system/containers', true, [IMAGE]],
  ])('selects %s, with --all: %s', (filter, isAll, value) => {
    expect(selectTests(filter, FILES, isAll)).toEqual({ ok: true, value })
  })

  test.each([
    ['test/system/clients', '--all'],
    ['test/mavn', 'no test file matches'],
  ])('explains why %s selects nothing', (filter, reason) => {
    expect(selectTests(filter, FILES, false).error).toContain(reason)
  })
})

describe('test:all --changed', () => {
  test.each([
    ['src/cache/engine.ts', [LONG]],
    ['src/mirror/build.ts', [CLIENT]],
    ['src/base/jobs.ts', [LONG, CLIENT, IMAGE]],
    ['test/cache/samples/keys.txt', [LONG]],
    [CLIENT, [CLIENT]],
    [QUICK, []],
    ['docs/operate/backup.md', []],
    ['src/cache/README.md', []],
  ])('selects the heavy tests of %s', (path, selected) => {
    expect(heavyTestsOf([path], FILES)).toEqual(selected)
  })

  test('knows heavy tests for every folder of the source', () => {
    const cwd = join(import.meta.dirname, '../../..')
    const files = globSync('test/**/*.test.ts', { cwd })
    const hasNone = (folder) => heavyTestsOf([`${folder}/index.ts`], files).length === 0
    expect(globSync('src/*', { cwd }).filter(hasNone)).toEqual([])
  })
})
