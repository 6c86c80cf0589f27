import { stringify } from 'smol-toml'
import { expect, test } from 'vitest'
import { examineBlueprint, normalizeBlueprint } from '../../../src/platform/blueprint/index.ts'
import { releaseTokenViolation } from '../../../src/platform/deployments/release-token.ts'
import { buildOf } from '../../../src/platform/deployments/slice-resolver.driver.ts'
import { exposureWarnings } from '../../../src/platform/routes/internal-routes.ts'
import { metricsTargetsOf } from '../../../src/platform/routes/metrics-targets.ts'

const INTERNAL = '"/stock/*" = { slice = "stock", internal = true }'

function examine(routing, { head = '', slice = '' } = {}) {
  const text = `[blueprint]\nname = "shop"\n${head}\n[slices."com.acme:stock:1"]\n${slice}\n[routing]\n${routing}`
  const { written, faults } = examineBlueprint(Buffer.from(text))
  return { blueprint: written?.blueprint, errors: faults.map(({ detail }) => detail).join('\n') }
}

test('an internal route belongs to its environment, and ignores route_host', () => {
  const head = 'environment = "staging"\nroute_host = "staging.example"'
  const slice = 'ports = ["admin"]\nmetrics = "admin:/metrics"'
  const { blueprint } = examine(INTERNAL, { head, slice })
  expect(blueprint.routes).toMatchObject([{ host: 'internal:staging', path: '/stock/*' }])
  const normalized = examineBlueprint(Buffer.from(stringify(normalizeBlueprint(blueprint))))
  expect(normalized.written.blueprint).toMatchObject({
    routes: blueprint.routes,
    slices: [{ metrics: { port: 'admin', path: '/metrics' } }],
  })
})

test.each([
  ['"a.example/x" = { slice = "stock", internal = true }', '', 'cannot have a host: write "/x"'],
  ['"GET:internal:default/x" = "stock"', '', 'is not a valid host'],
  ['', 'metrics = "metrics"', 'must be a path such as "/metrics"'],
  ['', 'metrics = "admin:/metrics"', 'there is no port "admin"'],
  ['', 'metrics = "/metrics"\nport = false', 'the metrics path needs a port'],
])('%s%s is rejected', (routing, slice, error) => {
  expect(examine(routing, { slice }).errors).toContain(error)
})

test.each([
  ['"/shop/*" = "stock"', 1],
  ['"/api/*" = { slice = "stock", keep_prefix = true }', 0],
  ['"/api/items" = "stock"', 0],
])('an internal route beside %s gets %i warnings', (route, count) => {
  expect(exposureWarnings(examine(`${INTERNAL}\n${route}`).blueprint)).toHaveLength(count)
})

test('a release token can neither publish an internal route nor change the metrics path', () => {
  const ci = { by: 'ci', releases: 'shop' }
  const current = examine(INTERNAL).blueprint
  expect(releaseTokenViolation(current, ci, current)).toBeUndefined()
  const published = examine('"/stock/*" = "stock"').blueprint
  expect(releaseTokenViolation(published, ci, current)).toContain('cannot add /stock/*')
  const withMetrics = examine(INTERNAL, { slice: 'metrics = "/customers"' }).blueprint
  expect(releaseTokenViolation(withMetrics, ci, current)).toContain('"metrics" setting')
})

test('a metrics path does not change the build', () => {
  const buildWith = (slice) =>
    buildOf(examine('', { slice }).blueprint.slices[0], 'a', new Map(), [])
  expect(buildWith('metrics = "/metrics"')).toBe(buildWith(''))
})

test('only running instances are metrics targets, on their named port', () => {
  const { blueprint } = examine('', { slice: 'ports = ["admin"]\nmetrics = "admin:/metrics"' })
  const desired = { ...blueprint, slices: [{ ...blueprint.slices[0], build: 'b' }] }
  const blueprints = new Map([['shop', { record: { desired } }]])
  const instances = ['starting', 'healthy', 'unhealthy', 'waiting'].map((state) => {
    return { id: state, state, blueprint: 'shop', build: 'b', port: 1, ports: { admin: 2 } }
  })
  expect(metricsTargetsOf(instances, { blueprints })).toMatchObject([
    { instance: 'healthy', port: 2 },
    { instance: 'unhealthy', port: 2 },
  ])
})
