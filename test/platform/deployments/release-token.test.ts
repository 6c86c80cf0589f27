/** Changes each field of random blueprints, and compares a release token's result with the table. */
import { expect, test } from 'vitest'
import { parseBlueprint } from '../../../src/platform/blueprint/index.ts'
import {
  BLUEPRINT_RULES,
  releaseTokenViolation,
  SLICE_RULES,
} from '../../../src/platform/deployments/release-token.ts'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { Random } from '../../system/sim/random.ts'

function randomBlueprint(random) {
  const some = (...lines) => lines.filter(() => random.chance(0.5)).join('\n')
  const slice = (name) => `[slices."com.acme:${name}:${random.int(1, 9)}"]
    ${some(
      `instances = ${random.pick(['2', '{ min = 1, max = 3 }'])}`,
      `env = { DB = "secret:${name}" }`,
      'files = { "key.pem" = "secret:key" }',
      'args = ["serve"]',
      'ports = ["admin"]',
      'metrics = "/metrics"',
      'health = "/health"',
      'sticky = true',
      'java = 17',
    )}
    config = { mail = "secret:mail" }`
  const parsed = parseBlueprint(
    Buffer.from(`[blueprint]
    name = "shop"
    requires = ["http-routing", "caching", "messaging"]
    ${some('environment = "staging"', 'route_host = "shop.example"', 'min_healthy_time = 1')}
    ${slice('web')}
    ${slice('ledger')}
    [routing]
    "${some('GET:')}/shop/*" = { slice = "web", keep_prefix = ${random.chance(0.5)} }
    "/ledger/*" = { slice = "ledger", internal = true }
    ${some(
      '"GET:/orders/{id}" = "web:find(id)"',
      '[before_rollout]\nslice = "web"\nenv = { DB = "secret:owner" }',
      '[caches]\nreplicas = 2',
      '[services.messaging]\nretention = "1d"',
    )}`),
  )
  expect(parsed.error).toBeUndefined()
  return parsed.value.blueprint
}

const toggle = (other) => (value) => (value ? undefined : other)

/** For each field that is not free, a change that reaches something new. */
const WIDENINGS = {
  name: () => 'other',
  environment: toggle('test'),
  routeHost: toggle('other.example'),
  slices: (slices) => [...slices, { ...slices[0], name: 'copy' }],
  requires: (requires) => [...requires, { service: 'files' }],
  routes: (routes) => [...routes, { path: '/*', slice: 'web' }],
  beforeRollout: (task) => ({ slice: 'web', args: [], ...task, timeoutMs: 1 }),
  caches: toggle({ '*': { replicas: 1 } }),
  services: toggle({ messaging: {} }),
  artifact: (artifact) => `org.${artifact}`,
  env: (env) => ({ ...env, MORE: 'secret:owner' }),
  config: (config) => ({ ...config, more: ['secret:key'] }),
  files: toggle({ 'a.yml': '' }),
  ports: toggle(['debug']),
  metrics: toggle({ path: '/env' }),
  skipsBackup: toggle(true),
}

const ROUTE_CHANGES = {
  method: toggle('POST'),
  host: toggle('other.example'),
  path: (path) => `/other${path}`,
  slice: (slice) => (slice === 'web' ? 'ledger' : 'web'),
  call: (call) => ({ method: 'find', parameters: [...(call?.parameters ?? []), 'all'] }),
  keepsPrefix: toggle(true),
  skipsRewrite: toggle(true),
}

function changed(owner, field, change = WIDENINGS[field] ?? toggle(1)) {
  return { ...owner, [field]: change(owner[field]) }
}

function isAccepted(next, current) {
  const stored = JSON.parse(JSON.stringify(current))
  return releaseTokenViolation(next, { by: 'ci', releases: 'shop' }, stored) === undefined
}

test.each(seeds(rounds(20, 150)))('seed %i: a release token changes only free fields', (seed) => {
  const random = new Random(seed).split('blueprint')
  const current = randomBlueprint(random)
  const withEntry = (list, at, entry) => ({ ...current, [list]: current[list].with(at, entry) })
  for (const [at, route] of current.routes.entries()) {
    for (const [field, change] of Object.entries(ROUTE_CHANGES)) {
      const next = withEntry('routes', at, changed(route, field, change))
      expect(isAccepted(next, current), `the ${field} of ${route.path}`).toBe(false)
    }
  }
  for (const field of Object.keys(current)) {
    const isFree = BLUEPRINT_RULES[field] === 'free'
    expect(isAccepted(changed(current, field), current), field).toBe(isFree)
    expect(isFree, field).toBe(!(field in WIDENINGS))
  }
  const at = random.int(0, 1)
  const { hasConfigSecrets: _, ...fields } = current.slices[at]
  for (const field of Object.keys(fields)) {
    const isFree = SLICE_RULES[field] === 'free'
    const next = withEntry('slices', at, changed(current.slices[at], field))
    expect(isAccepted(next, current), `the slice's ${field}`).toBe(isFree)
    expect(isFree, field).toBe(!(field in WIDENINGS))
  }
  const slices = current.slices.map((slice) => changed(slice, 'hasConfigSecrets'))
  expect(isAccepted(current, { ...current, slices }), 'text that becomes a secret').toBe(false)
})

test.each(seeds(rounds(5, 30)))('seed %i: it may reach the same or less', (seed) => {
  const current = randomBlueprint(new Random(seed).split('blueprint'))
  const [web, ledger] = current.slices
  const env = { ...ledger.env, MAIL: 'secret:mail', LEVEL: 'debug' }
  for (const change of [
    { routes: current.routes.toReversed().slice(1) },
    { requires: [{ service: 'caching', range: '^1' }] },
    { slices: [{ ...web, artifact: 'com.acme:web:10:all', env, config: {} }] },
  ]) {
    expect(isAccepted({ ...current, ...change }, current), JSON.stringify(change)).toBe(true)
  }
})
