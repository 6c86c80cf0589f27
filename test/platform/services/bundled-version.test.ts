import { expect, test } from 'vitest'
import { PREVIOUS_RELEASE } from '../../../src/base/previous-release.ts'
import { replacementFor, shouldSelect } from '../../../src/platform/services/bundled-version.ts'

const at = (version, isPinned?) => ({ version, isPinned })

test.each([
  ['an older version', { current: at('0.8.0', false) }, true],
  ['a newer version', { current: at('1.0.0', false) }, true],
  ['the same version', { current: at('0.9.0', false) }, false],
  ['a pinned version', { current: at('0.8.0', true) }, false],
  ['a requested change', { current: at('0.8.0', false), next: at('2.0.0', true) }, false],
  ["another program's trial", { current: at('0.9.0', false), next: at('1.0.0', false) }, true],
  ['a failed trial', { current: at('0.8.0', false), failure: at('0.9.0') }, false],
  ['a version whose record does not say who chose it', { current: at('2.0.0') }, false],
])('the program 0.9.0 finds %s', (_, record, isSelected) => {
  expect(shouldSelect('0.9.0', record)).toBe(isSelected)
})

test.each([
  ['caching', '0.2.0', true],
  ['caching', '0.9.0+1a2b3c4d', true],
  ['caching', PREVIOUS_RELEASE, false],
  ['caching', `${PREVIOUS_RELEASE}-acme`, false],
  ['caching', '1', false],
  ['caching', 'main-SNAPSHOT', false],
  ['own-service', '0.2.0', false],
  ['custom-jar', '0.1.0', false],
])('%s %s is replaced by the bundled version: %s', (name, version, isReplaced) => {
  const caching = { name: 'caching', version: '99.0.0' }
  const bundled = [caching, { name: 'custom-jar', version: '0.2.0' }]
  expect(replacementFor(name, version, bundled)).toBe(isReplaced ? caching : undefined)
})
