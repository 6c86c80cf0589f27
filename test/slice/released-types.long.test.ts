import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../support/fixture/released.ts'

const ROOT = join(import.meta.dirname, '../..')
const MODULES = ['index', 'messaging', 'placement', 'service']

const SLICE = '{ methods: { run: Old.Method<string, Date> } }'

/** For the generic types that need other arguments than a single string. */
const TYPE_ARGUMENTS: Record<string, string> = {
  Queue: 'string, number',
  Result: 'string, number',
  RouteInput: "'/orders/{id}', { body: Old.Schema<unknown, number> }",
  Service: SLICE,
}

/** Lists the types that a module exports, with arguments for the generic types. */
function exportedTypes(module: string): string[] {
  const text = readFileSync(module.replace(/\.js$/, '.d.ts'), 'utf8')
  const own = [...text.matchAll(/^export (?:type|interface|declare class) (\w+)(<)?/gm)]
  const reexported = [...text.matchAll(/^export \* from '(.+)'/gm)]
  return [
    ...own.map(([, name, generic]) =>
      generic ? `${name}<${TYPE_ARGUMENTS[name] ?? 'string'}>` : name,
    ),
    ...reexported.flatMap(([, path]) => exportedTypes(join(dirname(module), path))),
  ]
}

/** Programs both consume and implement types, so each must be assignable in both directions. */
function comparisonProgram(released: string, current: string): string {
  const types = exportedTypes(released)
  expect(types).not.toEqual([])
  return [
    `import * as Old from ${JSON.stringify(released)}`,
    `import * as New from ${JSON.stringify(current)}`,
    'New satisfies typeof Old',
    ...types.map((type) => `void ((value: Old.${type}): New.${type} => value)`),
    ...types.map((type) => `void ((value: New.${type}): Old.${type} => value)`),
  ].join('\n')
}

/** Compares the results of calls, because TypeScript cannot relate unresolved conditional types. */
function testKitProgram(released: string, current: string): string {
  return `
    import type * as Old from ${JSON.stringify(join(released, 'lib/slice/index.js'))}
    import * as OldKit from ${JSON.stringify(join(released, 'lib/slice/test.js'))}
    import * as NewKit from ${JSON.stringify(join(current, 'lib/slice/test.js'))}
    declare const slices: { real: ${SLICE}; standIn: OldKit.StandIn }
    slices.standIn satisfies NewKit.StandIn
    const options = { configuration: { real: { limit: 1 } } }
    const old = await OldKit.startSlices(slices, options)
    const started = await NewKit.startSlices(slices, options)
    started satisfies NewKit.StartedSlices<typeof slices>
    started satisfies Omit<typeof old, 'service'>
    started.service('real') satisfies ReturnType<typeof old.service<'real'>>
    started.service('standIn') satisfies ReturnType<typeof old.service<'standIn'>>
    await NewKit.startSlices(slices)`
}

test('every value and type that the previous release exports has a compatible declaration', () => {
  const directory = mkdtempSync(join(tmpdir(), 'aether-released-types-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const released = unpackReleasedProgram(PREVIOUS_RELEASE, directory)
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'))
  for (const name of MODULES) {
    const path = `lib/slice/${name}.js`
    const program = comparisonProgram(join(released, path), join(ROOT, path))
    writeFileSync(join(directory, `${name}.mts`), program)
  }
  writeFileSync(join(directory, 'test.mts'), testKitProgram(released, ROOT))
  const config = {
    extends: join(ROOT, 'tsconfig.json'),
    compilerOptions: { skipLibCheck: false },
    include: ['*.mts'],
  }
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(config))

  const tsc = join(ROOT, 'node_modules/typescript/bin/tsc')
  const result = spawnSync(process.execPath, [tsc], { cwd: directory, encoding: 'utf8' })

  expect(result.stdout + result.stderr).toBe('')
  expect(result.status).toBe(0)
})
