import { expect, test } from 'vitest'
import { utf8 } from '../../../src/base/bytes.ts'
import { parseBlueprint } from '../../../src/platform/blueprint/index.ts'
import { normalizeBlueprint } from '../../../src/platform/blueprint/normalized-blueprint.ts'

function parse(routing: string, settings = '') {
  const head = `[blueprint]\nname = "shop"\n[slices."com.acme:web:1"]\n${settings}\n`
  return parseBlueprint(utf8(`${head}[routing]\n${routing}\n`))
}

function blueprintOf(routing: string, settings?: string) {
  const parsed = parse(routing, settings)
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.error))
  return parsed.value.blueprint
}

test.each([
  '"/shop/*" = { slice = "web", keep_prefix = true }',
  '"/shop/*" = { slice = "web", keep-prefix = true }',
  '[routing."/shop/*"]\nslice = "web"\nkeepPrefix = true',
])('a route keeps its prefix with %j', (line) => {
  const blueprint = blueprintOf(line)
  expect(blueprint.routes).toEqual([{ path: '/shop/*', slice: 'web', keepsPrefix: true }])
})

test.each([
  '"/shop/*" = "web"',
  '"/shop/*" = { slice = "web", keep_prefix = false }',
  '"/*" = { slice = "web", keep_prefix = true }',
  '"/about" = { slice = "web", keep_prefix = true }',
])('%s is stored without options', (line) => {
  const blueprint = blueprintOf(line, 'sticky = false')
  expect(JSON.stringify(blueprint)).not.toMatch(/keepsPrefix|isSticky/)
})

test('rewriting can be switched off', () => {
  const blueprint = blueprintOf('"/shop/*" = { slice = "web", rewrite = false }')
  expect(blueprint.routes).toEqual([{ path: '/shop/*', slice: 'web', skipsRewrite: true }])
  expect(normalizeBlueprint(blueprint).routing).toEqual({
    '/shop/*': { slice: 'web', rewrite: false },
  })
})

test('a slice can have sticky sessions', () => {
  const blueprint = blueprintOf('', 'sticky = true')
  expect(blueprint.slices[0]?.isSticky).toBe(true)
})

test.each([
  ['"/shop/*" = 3', 'must be the name of a slice, not 3'],
  ['"/shop/*" = { keep_prefix = true }', 'must be the name of a slice, but is missing'],
  ['"/shop/*" = { slice = "web", keep_prefix = "yes" }', 'must be true or false'],
  ['"/shop/*" = { slice = "web", strip = false }', ' are slice, keep_prefix'],
  ['"/shop/*" = { slice = "wbe" }', 'there is no slice "wbe"'],
])('%s is refused with its line', (line, detail) => {
  expect(parse(line)).toEqual({
    ok: false,
    error: [{ line: 6, detail: expect.stringContaining(detail) }],
  })
})
