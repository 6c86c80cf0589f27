import { expect, test } from 'vitest'
import { parseBlueprint } from '../../../src/platform/blueprint/index.ts'
import { buildOf } from '../../../src/platform/deployments/slice-resolver.driver.ts'

function buildWith(settings, secretRevision = 7) {
  const text = `[blueprint]\nname = "shop"\n[slices."g:web:1"]\n${settings}`
  const [slice] = parseBlueprint(Buffer.from(text)).value.blueprint.slices
  return buildOf(slice, 'digest', new Map([['db', { revision: secretRevision }]]), [])
}

test('a blueprint of an earlier release keeps its build, so that nothing restarts', () => {
  const settings = 'health = "/up"\nenv = { A = "secret:db", B = 0.5 }\nargs = [1, "x"]'
  expect(buildWith(settings)).toBe('8b849f4b33a41bad')
})

test('files, their secrets and ports are part of the build', () => {
  const secret = 'files = { a = "secret:db" }'
  const variants = ['', 'files = { a = "1" }', secret, 'ports = ["admin"]', 'port = false']
  const builds = [...variants.map((it) => buildWith(it)), buildWith(secret, 8)]
  expect(new Set(builds).size).toBe(builds.length)
})
