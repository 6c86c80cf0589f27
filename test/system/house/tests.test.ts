import { expect, test } from 'vitest'
import { readSources } from './source.ts'

const files = readSources('test').filter(({ path }) => !path.startsWith('test/system/house/'))

test('no fixture registers a hook when it is loaded: only the first file of a process would get it', () => {
  const fixtures = files.filter(
    ({ path }) => !/\.test\.ts$|^test\/support\/fixture\/setup\.ts$/.test(path),
  )
  const hook = /^(before|after|around)(Each|All)\(/m
  expect(fixtures.filter(({ text }) => hook.test(text)).map(({ path }) => path)).toEqual([])
})

test('no test takes its seed from the clock or by chance', () => {
  const tests = files.filter(({ path }) => path.endsWith('.test.ts'))
  const chance = /(seed|SEED)\b.*(Date\.now|Math\.random)/
  expect(tests.filter(({ text }) => chance.test(text)).map(({ path }) => path)).toEqual([])
})
