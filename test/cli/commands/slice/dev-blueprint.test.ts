import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import {
  devBlueprint,
  findBlueprintSyntaxError,
  usefulUrls,
} from '../../../../src/cli/commands/slice/dev-blueprint.ts'
import { findSlices, type SliceProject } from '../../../../src/cli/commands/slice/project.ts'
import { parseBlueprint } from '../../../../src/platform/blueprint/index.ts'
import { temporaryDirectory } from '../../fixture.ts'

const FILE = `[blueprint]
name = "order-system"
requires = ["http-routing"]
[slices]
"com.acme:place-order:1.0.0" = 3
"com.acme:inventory:2.0.0" = { instances = 2, env = { A = "b" } }
"com.acme:mail:1.1.0" = 2
[routing]
POST:/api/orders => place-order:placeOrder(body)
`

/** Two slices beside each other, and a third one that no blueprint names. */
function folder(): string {
  const directory = temporaryDirectory()
  for (const name of ['inventory', 'place-order', 'stray']) {
    const manifest = { name, version: '1.0.0', main: 'a.js', aether: { group: 'com.acme' } }
    mkdirSync(join(directory, name))
    writeFileSync(join(directory, name, 'package.json'), JSON.stringify(manifest))
  }
  return directory
}

function slicesIn(directory: string): readonly SliceProject[] {
  const found = findSlices(directory, directory)
  return found.ok ? found.value : []
}

function parsed(text: string) {
  const read = parseBlueprint(Buffer.from(text))
  return read.ok ? read.value.blueprint : read.error
}

test('a slice runs with the blueprint above it, from source what is there', () => {
  const above = folder()
  writeFileSync(join(above, 'other.toml'), 'a = 1')
  writeFileSync(join(above, 'system.toml'), FILE)
  const own = join(above, 'place-order')
  const made = devBlueprint(own, slicesIn(own), slicesIn(above))
  expect(made.file).toBe(join(above, 'system.toml'))
  expect(made.projects.map(({ artifactId }) => artifactId)).toEqual(['place-order', 'inventory'])
  expect(parsed(made.text)).toMatchObject({
    name: 'order-system-dev',
    slices: [
      { artifact: 'dev:place-order:1-SNAPSHOT', instances: 1 },
      { artifact: 'dev:inventory:1-SNAPSHOT', instances: 1, env: { A: 'b' } },
      { artifact: 'com.acme:mail:1.1.0', instances: 1 },
    ],
    routes: [{ path: '/api/orders', call: { method: 'placeOrder' } }],
  })
})

test('without a blueprint each slice of the folder has a route', () => {
  const above = folder()
  const made = devBlueprint(above, slicesIn(above), [])
  expect(parsed(made.text)).toMatchObject({
    name: 'slices-dev',
    routes: [{ path: '/inventory/*' }, { path: '/place-order/*' }, { path: '/stray/*' }],
  })
})

test('a slice that registers routes is not said to answer below its name', () => {
  const above = folder()
  const alone = { file: undefined, projects: slicesIn(join(above, 'stray')) }
  const below = 'http://127.0.0.1:8000/stray/'
  const registered = 'http://127.0.0.1:8000/api/stray'
  expect(usefulUrls([below, registered], alone)).toEqual([registered])
  expect(usefulUrls([below], alone)).toEqual([below])
  const both = { file: undefined, projects: slicesIn(above) }
  expect(usefulUrls([below, registered], both)).toEqual([below, registered])
})

test('each debugged slice has a port, and ends before its next version starts', () => {
  const above = folder()
  writeFileSync(
    join(above, 'system.toml'),
    FILE.replace('env =', 'health = "/up", startTimeout = 5, env ='),
  )
  const [inventory, placeOrder] = slicesIn(above)
  const projects = [inventory, { ...placeOrder, tool: 'Gradle' }]
  const { slices } = parsed(devBlueprint(above, projects, [], { port: undefined }).text)
  expect(slices).toMatchObject([
    {
      isSingleton: true,
      classpath: 'pom',
      env: { JAVA_TOOL_OPTIONS: expect.stringMatching(/jdwp.*127.0.0.1:5005$/) },
    },
    {
      isSingleton: true,
      health: undefined,
      env: { A: 'b', NODE_OPTIONS: expect.stringMatching(/maps .*127.0.0.1:9229$/) },
    },
    { isSingleton: false },
  ])
  const { debugPorts } = devBlueprint(above, projects, [], { port: 7_000 })
  expect(debugPorts.map(({ port }) => port)).toEqual([7_000, 7_001])
})

test('a blueprint that is no TOML is named with its line, if it is for the slice', () => {
  const above = folder()
  writeFileSync(join(above, 'other.toml'), 'a = ')
  expect(findBlueprintSyntaxError(above, slicesIn(above))).toBeUndefined()
  writeFileSync(join(above, 'system.toml'), FILE.replace('= 3', '= {'))
  expect(findBlueprintSyntaxError(above, slicesIn(above)).message).toMatch(/system.toml, line \d/)
})
