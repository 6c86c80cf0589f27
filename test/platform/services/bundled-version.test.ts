import { expect, test } from 'vitest'
import { compareVersions } from '../../../src/node/services/bundled.ts'
import { shouldSelect } from '../../../src/platform/services/bundled-version.ts'

const at = (version, isPinned?) => ({ version, isPinned })

test.each([
  ['an older version', { current: at('0.8.0', false) }, true],
  ['a newer version', { current: at('1.0.0', false) }, true],
  ['the same version', { current: at('0.9.0', false) }, false],
  ['a pinned version', { current: at('0.8.0', true) }, false],
  ['a requested change', { current: at('0.8.0', false), next: at('2.0.0', true) }, false],
  ["another program's trial", { current: at('0.9.0', false), next: at('1.0.0', false) }, true],
  ['a failed trial', { current: at('0.8.0', false), failure: at('0.9.0') }, false],
  ['an earlier release', { current: at('0.7.0'), left: ['0.6.0'] }, true],
  ['a downgrade under an earlier release', { current: at('0.6.0'), left: ['0.7.0'] }, false],
  ['a deployment under an earlier release', { current: at('0.7.0-acme') }, false],
  [
    'a failed upgrade under an earlier release',
    { current: at('0.6.0'), left: ['0.7.0'], failure: at('0.7.0') },
    true,
  ],
])('the program 0.9.0 finds %s', (_, record, isSelected) => {
  expect(shouldSelect('0.9.0', record, compareVersions)).toBe(isSelected)
})
