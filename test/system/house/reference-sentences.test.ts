import { expect, test } from 'vitest'
import { sentence } from '../../../scripts/reference/markdown.ts'

test.each([
  ['show the status', 'Show the status.'],
  ['default: none', 'Default: none.'],
  ['user:<name> or group:<name>', 'user:\\<name> or group:\\<name>.'],
])('the reference capitalizes a first word, but not a literal value: %s', (help, expected) => {
  expect(sentence(help)).toBe(expected)
})
