import { expect, test } from 'vitest'
import * as z from 'zod/mini'
import { showHealthy } from '../../src/api-types/blueprints-text.ts'
import { redriveDeadLetters } from '../../src/api-types/messaging.ts'
import { parseSliceCoordinates } from '../../src/console/admin/applications/slice-coordinates.ts'
import { timesOf, valuesOf } from '../../src/console/admin/cluster/request-series.ts'
import { changesOf, formSettings } from '../../src/console/admin/repositories/settings.ts'
import {
  appliesTo,
  belongsTo,
  fixedInput,
  valueAt,
} from '../../src/console/admin/services/panel-values.ts'

const HOUR_MS = 3_600_000

test('a plot has gaps before a node started, and zeros while it was idle', () => {
  const nowMs = 10 * HOUR_MS + 10_000
  const steps = [
    { timeMs: 10 * HOUR_MS - 30_000, requests: 30, errors: 0, p95Ms: 4 },
    { timeMs: 10 * HOUR_MS, requests: 30, errors: 0, p95Ms: 8 },
  ]
  const restarted = { node: 'n1', sinceMs: steps[0].timeMs + 1, steps }
  const nodes = [restarted, { node: 'n2', sinceMs: 0, steps: [] }]
  const histories = { nowMs, stepMs: 15_000, windowMs: HOUR_MS, nodes }
  expect(timesOf(histories)).toHaveLength(240)
  expect(valuesOf(histories, restarted, 'requests').slice(-4)).toEqual([null, 2, 0, 3])
  expect(valuesOf(histories, restarted, 'p95Ms').slice(-4)).toEqual([null, 4, null, 8])
})

test.each([
  ['a, b', ['a'], undefined],
  ['a, b, c', ['a'], ['a', 'c']],
  ['b', ['x', 'a', 'b'], ['x', 'b']],
  ['b, a, x', ['a', 'b', 'x'], ['b', 'a', 'x']],
])('the members a, b, edited to %s while they became %j, are saved as %j', (text, now, saved) => {
  const settings = formSettings('group', 'add')
  const changes = changesOf(settings, { members: ['a', 'b'] }, () => text, { members: now })
  expect(changes).toEqual({ members: saved })
})

test('a form sends only what was changed, so a rounded size stays exact', () => {
  const repository = {
    versions: 'any',
    quota: 1_234_567_890,
    snapshotBuildsMax: 3,
    adminOnly: true,
  }
  const switches = { adminOnly: '', readOnly: '' }
  const entered = { versions: 'any', quota: '1.1 GB', snapshotBuildsMax: '', ...switches }
  expect(
    changesOf(formSettings('hosted', 'add', 'edit'), repository, (name) => entered[name] ?? ''),
  ).toEqual({
    snapshotBuildsMax: null,
    adminOnly: false,
  })
})

test('a form distinguishes an empty exclusive list from one that is not set', () => {
  const settings = formSettings('proxy', 'edit').filter(({ name }) => name === 'exclusive')
  const changes = (exclusive, text) => changesOf(settings, { exclusive }, () => text)
  expect([changes(undefined, ''), changes([], 'none')]).toEqual([{}, {}])
  expect(changes(undefined, 'none')).toEqual({ exclusive: [] })
  expect(changes(['com.partner'], '')).toEqual({ exclusive: [] })
})

test('a saved rule is no change, although its field keeps the spelling that was typed', () => {
  const rules = formSettings('hosted', 'cleanup')
  const list = rules.find(({ type }) => type === 'list').name
  const entered = { keepAge: '30 days', [list]: 'com.acme,org.lib' }
  const changes = (repository) => changesOf(rules, repository, (name) => entered[name] ?? '')
  expect(changes({})).toEqual({ keepAge: '30 days', [list]: ['com.acme', 'org.lib'] })
  expect(changes({ keepAge: '30d', [list]: ['com.acme', 'org.lib'] })).toEqual({})
})

test('an action takes its input from the row, and a lone field keeps its type', () => {
  const input = { id: '{id}', name: '{owner.name}/{name}', force: true }
  const row = { id: 7, name: '{id}', owner: { name: 'shop' } }
  expect(fixedInput({ input }, row)).toEqual({ id: 7, name: 'shop/{id}', force: true })
})

test('a field that an answer lacks is undefined', () => {
  for (const path of ['a.b.c', 'constructor', 'text.length']) {
    expect(valueAt({ a: null, text: 'x' }, path)).toBeUndefined()
  }
})

test('a row belongs to the blueprint that it names, or with which its name begins', () => {
  const rows = [
    { blueprint: 'shop' },
    { name: 'shop/a' },
    { name: 'shop2/a' },
    { blueprint: 'x', name: 'shop/a' },
  ]
  expect(rows.map((row) => belongsTo(row, 'shop'))).toEqual([true, true, false, false])
})

test.each([
  'com.acme:shop:1.0',
  'com.acme:shop:1.0:runner',
  'com.acme:shop:1.0@war',
  'com.acme:shop:1.0:exec@war',
  'com.acme:shop:war:1.0',
  'com.acme:shop:jar:runner:1.0',
])('finds the version of the slice %s', (artifact) => {
  const expected = { groupId: 'com.acme', artifactId: 'shop', version: '1.0' }
  expect(parseSliceCoordinates(artifact)).toEqual(expected)
})

test('offers Redrive for a queue, but not for a stream', () => {
  const action = { label: 'Redrive', method: 'redrive', input: { kind: '{kind}' } }
  const schema = z.toJSONSchema(redriveDeadLetters.input)
  expect(appliesTo(action, { kind: 'queue' }, schema)).toBe(true)
  expect(appliesTo(action, { kind: 'stream' }, schema)).toBe(false)
})

test('counts no more healthy instances than are wanted', () => {
  expect(showHealthy({ healthy: 2, wanted: 1 })).toBe('1 of 1, and 1 extra')
})
