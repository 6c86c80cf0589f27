import { basename } from 'node:path'
import { expect, test } from 'vitest'
import { sentAmong } from '../../../src/maven/bundles/unsent-files.ts'

const FILES = ['1/a-1.pom', '1/a-1.jar', '1/a-1-linux.jar', '1/a-1-linux.jar.asc', '2/a-2.jar']
const sent = new Map(FILES.map((file) => [`central/g/a/${file}`, { round: 1 }]))
sent.set('central/g/a/3/a-3.jar', { round: 1, isWithdrawn: true })

test.each([
  ['g:a:1', 'a-1.pom a-1.jar a-1-linux.jar a-1-linux.jar.asc'],
  ['g:a:jar:linux:1', 'a-1.pom a-1-linux.jar a-1-linux.jar.asc'],
  ['g:a:zip:1', 'a-1.pom'],
  ['g:a:3', ''],
  ['g:a', ''],
])('the line %s names these sent files: %s', (line, names) => {
  const named = [...sentAmong({ round: 1, wanted: [], sent }, [line]).keys()]
  expect(named.map((name) => basename(name)).join(' ')).toBe(names)
})
