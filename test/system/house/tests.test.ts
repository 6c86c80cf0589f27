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

test('the tag ci stands only in test files, in the forms that test:tagged searches for', () => {
  const tagged = files.filter(({ text }) => /tags.*'ci'|@module-tag.* ci\b/.test(text))
  const isFound = ({ path, text }) => path.endsWith('.test.ts') && /'ci']|@module-tag ci/.test(text)
  expect(tagged.filter((file) => !isFound(file)).map(({ path }) => path)).toEqual([])
})
