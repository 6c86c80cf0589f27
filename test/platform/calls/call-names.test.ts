import { expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import { CallNames, type CallView } from '../../../src/platform/calls/call-names.ts'

/** Blueprints with their slices, each with one healthy instance; and a service. */
function namesOf(blueprints: Readonly<Record<string, readonly string[]>>): CallNames {
  const entries = Object.entries(blueprints)
  const records = {
    blueprints: new Map(
      entries.map(([name, slices]) => {
        const desired = { slices: slices.map((slice) => ({ name: slice })) }
        return [name, { revision: 1, record: { desired } }]
      }),
    ),
    assignments: new Map(),
    services: new Map([
      ['artifact-repo', {}],
      ['caching', {}],
    ]),
  } as unknown as CallView['records']
  const instances = entries.flatMap(([blueprint, slices]) =>
    slices.map((slice) => ({ id: `${blueprint}.${slice}.1`, blueprint, slice, state: 'healthy' })),
  )
  const reports = [{ node: 'n1' as NodeId, instances }] as unknown as CallView['reports']
  return new CallNames({ records, reports })
}

const names = namesOf({ shop: ['inventory', 'web'], depot: ['inventory', 'caching', 'trucks'] })

function meant(name: string, from?: string): string {
  const found = names.find(name, from)
  return found.ok ? `${found.value.blueprint}/${found.value.slice}` : found.error.detail
}

test('a name means the own blueprint, then a service, then the only slice of that name', () => {
  expect(meant('inventory', 'shop')).toBe('shop/inventory')
  expect(meant('caching', 'depot')).toBe('depot/caching')
  expect(meant('caching', 'shop')).toBe('(platform)/caching')
  expect(meant('trucks', 'shop')).toBe('depot/trucks')
  expect(meant('depot/inventory', 'shop')).toBe('depot/inventory')
})

test('an ambiguous name is refused with the names that are not, and a wrong one with the nearest', () => {
  expect(meant('inventory')).toMatch(/several .* specify one of shop\/inventory, depot\/inventory/)
  expect(meant('truks', 'shop')).toContain("did you mean 'trucks'?")
  expect(meant('nothing', 'shop')).toContain('artifact-repo, caching, inventory, trucks, web')
})

test('an instance is told of exactly the names that mean something to it', () => {
  const told = new Map(names.all('shop'))
  expect(told.get('inventory')?.blueprint).toBe('shop')
  expect(told.get('trucks')?.blueprint).toBe('depot')
  expect(new Map(names.all('elsewhere')).has('inventory')).toBe(false)
})

test('a canary takes its share of the calls while both versions have instances', () => {
  const version = (build: string) => ({ slices: [{ name: 'web', build, instances: 1 }] })
  const record = { desired: version('v1'), canary: { version: version('v2'), percent: 10 } }
  const namesWith = (...builds: string[]) => {
    const instances = builds.map((build) => {
      return { id: build, build, blueprint: 'shop', slice: 'web', state: 'healthy' }
    })
    const found = new CallNames({
      records: {
        blueprints: new Map([['shop', { revision: 1, record }]]),
        assignments: new Map(),
        services: new Map(),
      },
      reports: [{ node: 'n1', instances }],
    } as unknown as CallView).find('web', 'shop')
    return found.ok ? found.value : undefined
  }
  const [old, next] = [{ build: 'v1' }, { build: 'v2' }]
  const canary = { percent: 10, instances: [next] }
  expect(namesWith('v1', 'v2')).toMatchObject({ instances: [old], canary })
  expect(namesWith('v1')).toMatchObject({ instances: [old] })
  expect(namesWith('v1')).not.toHaveProperty('canary')
  expect(namesWith('v2')).toMatchObject({ instances: [next] })
  expect(namesWith('v2')).not.toHaveProperty('canary')
})

test.each([1, 0])('a draining instance takes calls only if one is wanted: %i', (instances) => {
  const record = { desired: { slices: [{ name: 'web', instances }] }, state: 'healthy' }
  const draining = { id: 'a', blueprint: 'shop', slice: 'web', state: 'healthy', isLeaving: true }
  const found = new CallNames({
    records: {
      blueprints: new Map([['shop', { record }]]),
      assignments: new Map([['shop', { record: { instances: [draining] } }]]),
      services: new Map(),
    },
    reports: [{ node: 'n1', instances: [draining] }],
  }).find('web', 'shop')
  expect(found.value.instances).toHaveLength(instances)
})
