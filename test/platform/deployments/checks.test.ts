import { expect, test } from 'vitest'
import { type Blueprint, reservedName } from '../../../src/platform/blueprint/index.ts'
import { changesOf } from '../../../src/platform/deployments/changes.ts'
import { sizeLimitViolation, unknownSecrets } from '../../../src/platform/deployments/checks.ts'
import { releaseTokenViolation } from '../../../src/platform/deployments/release-token.ts'
import { PlatformWorld, slice } from '../world.ts'

const web = slice({ env: { DB: 'secret:db' } })
const world = new PlatformWorld(1)
world.apply(web)
const current = world.blueprint!.record.desired
const routes = [{ method: undefined, path: '/web/*', slice: 'web' }]
const record = { ...world.blueprint!.record, desired: { ...current, routes } }
const records = {
  blueprints: new Map([['shop', { record, revision: 1 }]]),
  assignments: new Map(),
  secrets: new Map([
    ['db', { record: { value: 'x' } }],
    ['keystore', { record: { base64: '/w==' } }],
  ]),
}

function blueprint(change: Partial<Blueprint> = {}): Blueprint {
  return { name: 'other', requires: [], slices: [web], routes, ...change }
}

test('a secret that is not there is named with the command that makes it', () => {
  const slices = [slice({ env: { DB: 'secret:db', MAIL: 'secret:mail' } })]
  expect(unknownSecrets(blueprint({ slices }), records)).toEqual([
    {
      path: ['slices', 'com.acme:web:1.0', 'env', 'MAIL'],
      detail: expect.stringContaining('aether secret set mail'),
    },
  ])
})

test('a token that releases a blueprint changes versions, and nothing else', () => {
  const ci = { by: 'ci', from: '', releases: 'shop' }
  const shop = (change = {}) => blueprint({ name: 'shop', slices: [slice({ ...web, ...change })] })
  expect(
    releaseTokenViolation(shop({ artifact: 'com.acme:web:2.0' }), ci, record.desired),
  ).toBeUndefined()
  expect(releaseTokenViolation(shop({ artifact: 'evil:web:2.0' }), ci, record.desired)).toMatch(
    /evil:web as web/,
  )
  expect(releaseTokenViolation(shop({ env: { A: 'secret:root' } }), ci, record.desired)).toMatch(
    /secret:root/,
  )
  const caching = { ...shop(), requires: [{ service: 'caching' }] }
  expect(releaseTokenViolation(caching, ci, record.desired)).toMatch(/caching/)
  const wider = { ...shop(), routes: [{ path: '/*', slice: 'web' }] }
  expect(releaseTokenViolation(wider, ci, record.desired)).toMatch(/cannot add \/\* = "web" to/)
  const kept = { ...record.desired, routes: [{ path: '/a/*', slice: 'web', keepsPrefix: true }] }
  const stripped = { ...kept, routes: [{ path: '/a/*', slice: 'web' }] }
  expect(releaseTokenViolation(kept, ci, kept)).toBeUndefined()
  expect(releaseTokenViolation(kept, ci, stripped)).toMatch(
    /cannot add \/a\/\* = "web" with keep_prefix to/,
  )
  expect(releaseTokenViolation(stripped, ci, kept)).toMatch(/cannot add \/a\/\* = "web" to/)
  expect(releaseTokenViolation(blueprint(), ci, record.desired)).toMatch(
    /can only update the blueprint shop, not other/,
  )
  expect(releaseTokenViolation(shop(), ci, undefined)).toMatch(/administrator has to apply/)
  expect(releaseTokenViolation(blueprint(), { by: 'admin', from: '' }, undefined)).toBeUndefined()
})

test('only a new blueprint that requires caching cannot be named default', () => {
  const named = blueprint({ name: 'default', requires: [{ service: 'caching' }] })
  const empty = { blueprints: new Map(), retained: new Map() }
  const existing = new Map([['default', { record, revision: 1 }]])
  expect(reservedName(named, empty)).toMatchObject([{ path: ['blueprint', 'name'] }])
  expect(reservedName(named, { ...empty, blueprints: existing })).toEqual([])
  expect(reservedName(named, { ...empty, retained: existing })).toEqual([])
  expect(reservedName({ ...named, requires: [] }, empty)).toEqual([])
  expect(reservedName({ ...named, name: 'shop' }, empty)).toEqual([])
})

test('files may be secrets, and only they may be binary ones', () => {
  const files = { 'a.p12': 'secret:keystore', 'b.pem': 'secret:key' }
  const slices = [slice({ env: { STORE: 'secret:keystore' }, files })]
  expect(unknownSecrets(blueprint({ slices }), records).map(({ detail }) => detail)).toEqual([
    expect.stringContaining('use it in the "files" setting'),
    expect.stringContaining('aether secret set key'),
  ])
})

test('a token that releases a blueprint changes neither files nor ports', () => {
  const ci = { by: 'ci', from: '', releases: 'shop' }
  const files = { 'a.yml': 'a: 1' }
  const shop = (change) => blueprint({ name: 'shop', slices: [slice({ files, ...change })] })
  const refusalOf = (change) => releaseTokenViolation(shop(change), ci, shop({}))
  expect(refusalOf({ artifact: 'com.acme:web:2.0:all' })).toBeUndefined()
  expect(refusalOf({ files: { ...files, key: 'secret:root' } })).toMatch(
    /"files" or "ports" setting of web/,
  )
  expect(refusalOf({ ports: ['admin'] })).toMatch(/"files" or "ports" setting of web/)
})

test('what would change is told slice by slice', () => {
  const next = { slices: [slice({ ...web, instances: 5 }), slice({ name: 'job' })] }
  expect(changesOf(current, next).map(({ slice, kind }) => [slice, kind])).toEqual([
    ['web', 'scaled'],
    ['job', 'new'],
  ])
  expect(changesOf(current, { slices: [slice({ build: 'v2' })] })[0]?.kind).toBe('replaced')
  expect(changesOf(current, { slices: [] })[0]).toMatchObject({ kind: 'removed', instances: 0 })
})

test('more instances than a record takes are refused', () => {
  const slices = (count: number) =>
    Array.from({ length: count }, (_, at) => slice({ name: `s${at}`, instances: 100 }))
  expect(sizeLimitViolation({ name: 'shop', slices: slices(2) })).toBeUndefined()
  expect(sizeLimitViolation({ name: 'shop', slices: slices(4) })).toMatch(
    /^400 instances exceed the limit/,
  )
})
