import { stringify } from 'smol-toml'
import { expect, test } from 'vitest'
import { normalizeBlueprint, parseBlueprint } from '../../../src/platform/blueprint/index.ts'
import { releaseTokenViolation } from '../../../src/platform/deployments/release-token.ts'

const FILE = `[blueprint]
name = "shop"
environment = "staging"
route_host = "Staging.Example"
[slices."com.acme:shop:1"]
[slices.worker]
artifact = "com.acme:shop:1"
stop_timeout = "2m"
[routing]
"/*" = "shop"
"jobs.example/*" = "worker"`

const parse = (text) => parseBlueprint(Buffer.from(text))
const { blueprint } = parse(FILE).value

test('one artifact is two slices, and routes without a host get route_host', () => {
  expect(blueprint).toMatchObject({
    slices: [
      { name: 'shop' },
      { name: 'worker', artifact: 'com.acme:shop:1', stopTimeoutMs: 120_000 },
    ],
    routes: [{ host: 'staging.example' }, { host: 'jobs.example', slice: 'worker' }],
  })
  const printed = parse(stringify(normalizeBlueprint(blueprint))).value.blueprint
  expect(printed).toEqual({ ...blueprint, minHealthyMs: 5_000 })
})

test.each([
  ['"staging"', '"Staging 2"', 3, 'environment: must have at most 40 lowercase'],
  ['Staging.Example', 'https://staging.example', 4, 'route_host: must be a host name'],
  ['slices.worker', 'slices.Worker_1', 6, 'invalid slice name'],
  ['slices.worker', 'slices.shop', 6, 'is also named shop'],
  ['artifact = "com.acme:shop:1"', '', 6, 'is the slice name, add artifact'],
  ['= "com.acme:shop:1"', '= "shop"', 7, '"shop" is not "groupId'],
  ['"2m"', '"2h"', 8, 'at most "1h"'],
  ['stop_timeout = "2m"', 'health = "admin:/up"', 8, 'there is no port "admin"'],
])('%s as %s is an error in its line', (from, to, line, detail) => {
  expect(parse(FILE.replace(from, to)).error).toContainEqual({
    line,
    detail: expect.stringContaining(detail),
  })
})

test('a release token changes versions, but no environment, host or slice name', () => {
  const rejection = (from, to) => {
    const next = parse(FILE.replaceAll(from, to)).value.blueprint
    return releaseTokenViolation(next, { by: 'ci', releases: 'shop' }, blueprint)
  }
  expect(rejection('shop:1', 'shop:2')).toBeUndefined()
  expect(rejection('"staging"', '"default"')).toContain('environment')
  expect(rejection('Staging.', 'www.')).toContain('route_host')
  expect(rejection('worker', 'billing')).toContain('com.acme:shop as billing')
})
