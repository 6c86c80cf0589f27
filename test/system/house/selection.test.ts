import { describe, expect, test } from 'vitest'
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
