import { expect, test } from 'vitest'
import { parseBlueprint } from '../../../src/platform/blueprint/index.ts'
import { unknownSecrets, unreplacedSecrets } from '../../../src/platform/deployments/checks.ts'
import { resolveSliceConfig } from '../../../src/platform/deployments/instance-settings.ts'
import { releaseTokenViolation } from '../../../src/platform/deployments/release-token.ts'
import { buildOf } from '../../../src/platform/deployments/slice-resolver.driver.ts'

function blueprintWith(settings) {
  const text = `[blueprint]\nname = "shop"\n[slices."g:web:1"]\n${settings}`
  return parseBlueprint(Buffer.from(text)).value.blueprint
}

const blueprint = blueprintWith('config = { size = 2, pools = [{ password = "secret:db" }] }')
const [slice] = blueprint.slices
const secretsAt = (revision) => new Map([['db', { revision, record: { value: 'secret:"pw"' } }]])

test('a secret in config arrives as its value, and a new value is a new build', () => {
  expect(resolveSliceConfig(slice, secretsAt(1))).toEqual({
    size: 2,
    pools: [{ password: 'secret:"pw"' }],
  })
  expect(buildOf(slice, 'd', secretsAt(1), [])).not.toBe(buildOf(slice, 'd', secretsAt(2), []))
})

test('it has to exist, and a release token cannot add it', () => {
  expect(unknownSecrets(blueprint, { secrets: new Map() })).toMatchObject([
    { path: ['slices', 'g:web:1', 'config', 'pools', '0', 'password'] },
  ])
  const author = { by: 'ci', releases: 'shop' }
  expect(releaseTokenViolation(blueprint, author, blueprintWith(''))).toContain(
    'cannot add secret:db',
  )
  expect(releaseTokenViolation(blueprint, author, blueprint)).toBeUndefined()
})

test('a revision of 0.3.0 keeps the text, since nobody has checked who may have that secret', () => {
  const { hasConfigSecrets, ...released } = slice
  expect(resolveSliceConfig(released, secretsAt(1))).toEqual(slice.config)
  const current = { ...blueprint, slices: [released] }
  expect(releaseTokenViolation(blueprint, { by: 'ci', releases: 'shop' }, current)).toContain(
    'secret:db',
  )
})

test('a secret in args gets a warning', () => {
  expect(unreplacedSecrets(blueprintWith('args = ["--password=secret:db", "-v"]'))).toEqual([
    expect.stringContaining('web: "secret:db" in args is passed as literal text'),
  ])
})
