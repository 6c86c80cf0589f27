import { expect, test } from 'vitest'
import { routeHostsOf } from '../../../src/platform/routes/route-hosts.ts'
import { slice } from '../world.ts'

const routesFor = (...hosts) => hosts.map((host) => ({ host, path: '/*', slice: 'web' }))
const stored = (key, record) => new Map([[key, { record, revision: 1 }]])

test("only the public hosts of an administrator's revision are approved", () => {
  const routes = routesFor('kept.test', 'dropped.test', 'internal:default', undefined)
  const blueprint = { name: 'shop', revision: 1, routeHost: 'team.test', routes, slices: [slice()] }
  const desired = { ...blueprint, revision: 2, approvedRevision: 1, routes: routesFor('kept.test') }
  const canary = { version: { ...blueprint, revision: 3, routes: routesFor('canary.test') } }
  const hosts = routeHostsOf({
    blueprints: stored('shop', { desired, good: desired, canary, state: 'healthy' }),
    approvals: stored('shop/1', { blueprint }),
    routes: stored('shop/web/v1', { routes: routesFor('code.test') }),
    assignments: new Map(),
  })
  expect(Object.fromEntries(hosts.map(({ host, isApproved }) => [host, isApproved]))).toEqual({
    'canary.test': false,
    'code.test': false,
    'dropped.test': true,
    'kept.test': true,
    'team.test': true,
  })
})
