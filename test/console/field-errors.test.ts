import { expect, test } from 'vitest'
import { placeErrors } from '../../src/console/components/field-errors.ts'

const FIELDS = [
  { name: 'name', label: 'Name', value: 'My repo' },
  { name: 'keepAge', label: 'Keep for', value: 'long' },
  { name: 'groupIds', label: 'Maven groups', value: 'a, *' },
]

test.each([
  [
    '"My repo" is not a valid name: no spaces.',
    { name: '"My repo" is not a valid name: no spaces.' },
    '',
  ],
  ['The name needs keep_age; see "keepAge".', {}, 'The name needs “Keep for”; see "keepAge".'],
])('places an error that lists no inputs: %s', (detail, byField, rest) => {
  expect(placeErrors({ detail }, FIELDS)).toEqual({
    byField: new Map(Object.entries(byField)),
    rest,
  })
})

test('places errors by the names of their inputs, whatever their wording', () => {
  const inputs = [
    { name: 'keep_age', text: 'write a duration; example: 30d' },
    { name: 'groupIds.1', text: 'groupIds.1: must be a groupId' },
    { name: 'other', text: 'other: must be set' },
  ]
  const { byField, rest } = placeErrors({ detail: 'Three inputs are invalid.', inputs }, FIELDS)
  expect(Object.fromEntries(byField)).toEqual({
    keepAge: 'write a duration; example: 30d.',
    groupIds: '“Maven groups”: must be a groupId.',
  })
  expect(rest).toBe('other: must be set.')
})

test('does not place a named input at another field that has the quoted value', () => {
  const inputs = [{ name: 'other', text: '"long" is not a valid choice.' }]
  const detail = 'One input is invalid.'
  expect(placeErrors({ detail, inputs }, FIELDS)).toEqual({ byField: new Map(), rest: detail })
})

test('places an unnamed input at the only field that has its value', () => {
  const detail = 'Write a duration.'
  const inputs = [{ name: '', value: 'long', text: detail }]
  const placed = placeErrors({ detail, inputs }, FIELDS)
  expect(placed).toEqual({ byField: new Map([['keepAge', detail]]), rest: '' })
  const twice = [...FIELDS, { name: 'reason', label: 'Reason', value: 'long' }]
  expect(placeErrors({ detail, inputs }, twice)).toEqual({ byField: new Map(), rest: detail })
})

test("leaves Maven's terms and a command's placeholders as they are", () => {
  const detail = 'Give a groupId: aether repo set a --keep-age <keepAge>'
  const fields = [...FIELDS, { name: 'groupId', label: 'Maven group', value: '' }]
  expect(placeErrors({ detail, inputs: [{ name: '', text: detail }] }, fields).rest).toBe(detail)
})
