import { expect, test } from 'vitest'
import { readSources } from './source.ts'

test.each([
  ['parses POMs', /root: 'project'/],
  ['lists modules', /'(?:modules\/module|subprojects)\b|Of\(\w+, 'modules'/],
])('only one file %s', (_, pattern) => {
  const files = readSources('src').filter(({ text }) => pattern.test(text))
  expect(files.map(({ path }) => path)).toEqual(['src/maven/model/pom.ts'])
})
