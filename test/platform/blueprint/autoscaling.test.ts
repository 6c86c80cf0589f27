import { stringify } from 'smol-toml'
import { expect, test } from 'vitest'
import { normalizeBlueprint, parseBlueprint } from '../../../src/platform/blueprint/index.ts'
import { buildOf } from '../../../src/platform/deployments/slice-resolver.driver.ts'

function parse(settings: string) {
  const text = `[blueprint]\nname = "shop"\n[slices."com.acme:web:1"]\n${settings}\n`
  return parseBlueprint(Buffer.from(text))
}

test('a range begins at min, has defaults, and is understood as it was written', () => {
  const { blueprint } = parse(
    'instances = { min = 2, max = 10, load = { lag_messages = 9 } }',
  ).value
  expect(blueprint.slices[0]).toMatchObject({
    instances: 2,
    autoscaling: { min: 2, max: 10, cpuCores: 0.7, warmUpMs: 30_000, load: { lag_messages: 9 } },
  })
  const again = parseBlueprint(Buffer.from(stringify(normalizeBlueprint(blueprint))))
  expect(again.value.blueprint.slices).toEqual(blueprint.slices)
})

test('a range restarts no instance, since it is not part of the build', () => {
  const [fixed, ranged] = ['3', '{ max = 5 }'].map((instances) =>
    buildOf(parse(`instances = ${instances}`).value.blueprint.slices[0], 'digest', new Map(), []),
  )
  expect(ranged).toBe(fixed)
})

test.each([
  ['instances = { min = 2 }', /max: .* is missing/],
  ['instances = { min = 0, max = 3 }', /from 1 to 100/],
  ['instances = { min = 5, max = 3 }', /instances\.min \(5\) is greater than instances\.max \(3\)/],
  ['instances = { max = 3, cpu = "70%" }', /cpu.*a number above 0/],
  ['instances = { max = 3, cool_down = "2h" }', /at most "1h"/],
  ['instances = { max = 3, mni = 1 }', /mni/],
  ['instances = { max = 3 }\nsingleton = true', /a singleton needs a fixed number/],
  ['instances = { max = 3 }\ndata = true', /data = true needs a fixed number/],
])('%s is refused with its line', (settings, detail) => {
  expect(parse(settings).error).toEqual([{ line: 4, detail: expect.stringMatching(detail) }])
})
