import * as fc from 'fast-check'
import { stringify } from 'smol-toml'
import { expect, test } from 'vitest'
import {
  normalizeBlueprint,
  parseBlueprint,
  parseSliceArtifact,
} from '../../../src/platform/blueprint/index.ts'

function read(text) {
  const parsed = parseBlueprint(Buffer.from(text))
  return parsed.ok ? parsed.value.blueprint : parsed.error
}

const withSlice = (settings) => read(`[blueprint]\nname = "a"\n[slices."g:web:1"]\n${settings}`)

const FULL = `[blueprint]
name = "shop"
requires = ["http-routing@^1"]
min_healthy_time = "1500ms"
[slices."com.acme:Web_2.13:1.0:all"]
memory = "1.5GB"
ports = ["admin"]
health = "admin:/up"
args = ["{port:admin}"]
files = { "config/a.yml" = "a: 1\\nb: 2\\n", "key.pem" = "secret:key" }
sticky = true
[slices."com.acme:job:war:1.0"]
port = false
config = { rate = 1.5 }
[routing]
"POST:/x/{id}" = "web-2-13:make(id, body)"
"/shop/*" = { slice = "Web_2.13", keep_prefix = true }
`

test.each([
  ['g:a:1', ['g:a:1', 'g:a:war:1']],
  ['g:a:1:all', ['g:a:jar:all:1', 'g:a:war:all:1']],
  ['g:a:v1:exec@war', ['g:a:war:exec:v1']],
  ['g:a:1@jar', ['g:a:1']],
  ['g:a:war:1', ['g:a:war:1']],
  ['g:a:jar:all:1', ['g:a:jar:all:1']],
  ['g:a', undefined],
  ['g::1', undefined],
  ['g:a:1@', undefined],
])('the coordinates %s mean %j', (text, candidates) => {
  expect(parseSliceArtifact(text)?.candidates).toEqual(candidates)
})

test('slices have files, further ports, or no port, and any artifactId', () => {
  expect(read(FULL)).toMatchObject({
    slices: [
      { name: 'web-2-13', ports: ['admin'], healthPort: 'admin', health: '/up' },
      { name: 'job', isWorker: true, config: { rate: 1.5 } },
    ],
    routes: [{ slice: 'web-2-13' }, { slice: 'web-2-13' }],
  })
})

test('the settings as understood are the same blueprint', () => {
  expect(read(stringify(normalizeBlueprint(read(FULL))))).toEqual(read(FULL))
})

test('decimal numbers reach the program as they were written', () => {
  const { slices } = withSlice(`start_timeout = 1.5
    env = { A = 1.10, B = 1e3, C = 30_000, D = "1.10, 2.0]" } # E = 1.0
    args = [
      2.0, # a version
      -0.50]`)
  expect(slices[0]).toMatchObject({
    startTimeoutMs: 1_500,
    env: { A: '1.10', B: '1e3', C: '30000', D: '1.10, 2.0]' },
    args: ['2.0', '-0.50'],
  })
})

test.each([
  ['files = { "../a" = "" }', /inside the working directory/],
  ['files = { "/etc/a" = "" }', /inside the working directory/],
  ['files = { a.yml = "" }', /Quote a file name that contains a dot/],
  ['files = { a = "", "a/b" = "" }', /a cannot be both a file and the folder that contains a\/b/],
  ['health = "admin:/up"', /no port "admin": add it with ports = \["admin"\]/],
  ['args = ["{port:admin}"]', /no port "admin"/],
  ['ports = [9090]\nhealth = "admin:/up"', /must be a name/],
  ['port = 8080', /Aether assigns the port number/],
  ['health = "/up"\nport = false', /needs a port, but port = false/],
  ['args = ["a\\u0000"]', /NUL/],
])('%s is refused', (settings, detail) => {
  expect(withSlice(settings)).toEqual([{ line: 4, detail: expect.stringMatching(detail) }])
})

test('no route leads to a worker', () => {
  expect(withSlice('port = false\n[routing]\n"/a" = "web"')).toEqual([
    { line: 6, detail: expect.stringContaining('web has port = false') },
  ])
})

test('the faults of all lines are named at once, also beside unknown keys', () => {
  const faults = read(`[blueprint]
    name = "Shop!"
    requires = ["a b"]
    [slices."g:web:1"]
    memmory = "1GB"
    instances = 2
    singleton = true
    [slices."g:job"]
    [routing]
    "/a" = "wep"
    "/b" = { keep_prefix = true }
    "/c" = "job"
    [extra]`)
  expect(faults.map(({ line }) => line)).toEqual([2, 3, 5, 6, 8, 10, 11, 13])
})

test('a syntax error hides no other', () => {
  const faults = withSlice('memory = 1GB\nhealth = /up\ninstanzes = 2')
  expect(faults.map(({ line }) => line)).toEqual([4, 5, 6])
})

test('whatever is changed in a file, it is read or refused with a fault', async () => {
  const lines = FULL.split('\n')
  const values = ['1', '1.0', '[1]', '{}', '[{}]', '"', 'true', '2020-01-01', '{ a.b = 1.0 }']
  const change = fc.tuple(fc.nat(lines.length - 1), fc.constantFrom(...values))
  const property = fc.property(fc.array(change, { maxLength: 4 }), (changes) => {
    const changed = [...lines]
    for (const [at, value] of changes) {
      changed[at] = changed[at].replace(/^\[(\w+).*|^([^=]*)=.*/, `$1$2 = ${value}`)
    }
    const result = read(changed.join('\n'))
    expect(result.name ?? result[0].detail).toEqual(expect.any(String))
  })
  await fc.assert(property, { numRuns: 100 })
})
