import { expect, test } from 'vitest'
import { placeErrors } from '../../src/console/components/field-errors.ts'

const FIELDS = [
  { name: 'name', label: 'Name', value: 'My repo' },
  { name: 'keepAge', label: 'Keep for', value: 'long' },
  { name: 'groupIds', label: 'Maven groups', value: 'a, *' },
]

test.each([
  [
    'keepAge: must be a duration, not "long".',
    { keepAge: '“Keep for” must be a duration, not "long".' },
    '',
  ],
  [
    'settings.keep_age: Invalid input; groupIds.1: must be a groupId; other: must be set.',
    { keepAge: '“Keep for”: Invalid input.', groupIds: '“Maven groups” must be a groupId.' },
    'other: must be set.',
  ],
  [
    '"My repo" is not a valid name: no spaces.',
    { name: '"My repo" is not a valid name: no spaces.' },
    '',
  ],
  ['The name needs keep_age; see "keepAge".', {}, 'The name needs “Keep for”; see "keepAge".'],
])('places %s', (detail, byField, rest) => {
  expect(placeErrors(detail, FIELDS)).toEqual({ byField: new Map(Object.entries(byField)), rest })
})
