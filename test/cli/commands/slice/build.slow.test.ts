import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { describe, expect, test } from 'vitest'
import { openPromise } from 'yauzl'
import { inspectJar } from '../../../../src/platform/launch/jar.disk.ts'
import { aether, startServer, temporaryDirectory } from '../../fixture.ts'

const ROOT = join(import.meta.dirname, '../../../..')

const MANIFEST = {
  name: 'greeter',
  version: '1.0.0',
  type: 'module',
  aether: { group: 'com.acme' },
}

const SLICE = `import { readFileSync } from 'node:fs'
import { defineMethod, defineSlice } from 'aether/slice'
import * as z from 'zod'
const text: string = readFileSync(new URL('../../texts/hello.txt', import.meta.url), 'utf8')
export const slice = defineSlice({
  methods: { greet: defineMethod(z.string(), (name) => text + name) },
})
`

/** A folder with the source of a slice, beside the packages of this checkout. */
function project(files: Readonly<Record<string, string | object>> = {}, folder?: string): string {
  const directory = folder ?? temporaryDirectory()
  mkdirSync(join(directory, 'node_modules'), { recursive: true })
  symlinkSync(ROOT, join(directory, 'node_modules/aether'))
  symlinkSync(join(ROOT, 'node_modules/zod'), join(directory, 'node_modules/zod'))
  const all = { 'package.json': MANIFEST, 'src/slice.ts': SLICE, ...files }
  for (const [path, content] of Object.entries(all)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    const text = typeof content === 'string' ? content : JSON.stringify(content)
    writeFileSync(join(directory, path), text)
  }
  return directory
}

const TEXTS = {
  'package.json': { ...MANIFEST, files: ['texts'] },
  'texts/hello.txt': 'hello ',
}

describe('aether slice test', () => {
  const launcher = join(ROOT, 'bin/aether.mjs')
  const runTests = (cwd: string, ...args: string[]) =>
    promisify(execFile)(process.execPath, [launcher, 'slice', 'test', ...args], { cwd })

  test('exits as the tests do, and passes options on', async () => {
    const cwd = project({
      'src/slice.test.ts': `import { test } from 'node:test'
        test('good', (): void => {})
        test('bad', (): void => { throw new Error('wrong') })`,
    })
    const failure = { code: 1, stdout: expect.stringContaining('fail 1') }
    await expect(runTests(cwd)).rejects.toMatchObject(failure)
    const { stdout } = await runTests(cwd, '--', '--test-name-pattern=good', '--test-reporter=tap')
    expect(stdout).toContain('# pass 1')
  })

  test('rejects a Java project instead of passing without tests', async () => {
    const cwd = temporaryDirectory()
    writeFileSync(join(cwd, 'pom.xml'), '<project/>')
    await expect(runTests(cwd)).rejects.toMatchObject({ code: 2 })
  })
})

describe('aether slice build', () => {
  test('makes a jar that runs, with all that the module needs', async () => {
    const cwd = project(TEXTS)
    const { exitCode, stdout } = await aether(['slice', 'build', '--json'], { cwd })
    expect(exitCode).toBe(0)
    const { jars } = JSON.parse(stdout)
    expect(jars).toMatchObject([{ file: 'greeter-1.0.0.jar', artifact: 'com.acme:greeter:1.0.0' }])
    expect(await inspectJar(join(cwd, 'greeter-1.0.0.jar'))).toEqual({
      ok: true,
      value: { kind: 'module', main: 'src/greeter.mjs', artifact: 'com.acme:greeter:1.0.0' },
    })
  })

  test('gives equal bytes for equal sources, wherever they are', async () => {
    const jars = [project(TEXTS), project(TEXTS)].map(async (cwd) => {
      await aether(['slice', 'build'], { cwd })
      return readFileSync(join(cwd, 'greeter-1.0.0.jar'))
    })
    const [one, other] = await Promise.all(jars)
    expect(other?.equals(one as Buffer)).toBe(true)
  })

  test('makes the jar of each slice in the folders below', async () => {
    const cwd = temporaryDirectory()
    for (const name of ['inventory', 'place-order']) {
      const manifest = { ...MANIFEST, name: `@acme/${name}` }
      project({ 'package.json': manifest, 'src/slice.ts': 'export default {}' }, join(cwd, name))
    }
    const { stdout } = await aether(['slice', 'build'], { cwd })
    expect(stdout).toMatch(/^inventory-1.0.0.jar .*\nplace-order-1.0.0.jar .*\n$/)
  })

  test('gives a jar that can be deployed as it is', async () => {
    const cwd = project(TEXTS)
    await aether(['slice', 'build'], { cwd })
    const { url, files } = await startServer()
    const deployed = await aether(['deploy', 'greeter-1.0.0.jar', '--server', url], { cwd })
    expect(deployed).toMatchObject({ exitCode: 0 })
    const path = '/repository/releases/com/acme/greeter/1.0.0/greeter-1.0.0.jar'
    expect([...files.keys()]).toContain(path)
  })

  test.each([
    ['a missing package', "import 'left-pad'", /src\/slice.ts:1:7.*npm install left-pad/s],
    ['native code', "import './a.node'", /\.\/a\.node is native code/],
    ['an error', 'let a = ;', /Unexpected ";".*src\/slice.ts:1:8/s],
  ])('names %s', async (_, source, message) => {
    const { exitCode, stderr } = await aether(['slice', 'build'], {
      cwd: project({ 'src/slice.ts': source }),
    })
    expect([exitCode, stderr]).toEqual([1, expect.stringMatching(message)])
  })

  test('names errors of the types, when the project has a compiler', async () => {
    const cwd = project({
      'tsconfig.json': { compilerOptions: { noEmit: true, types: [] }, include: ['src'] },
      'src/slice.ts': "export const slice: number = 'a'",
    })
    for (const name of ['typescript', '@typescript']) {
      symlinkSync(join(ROOT, 'node_modules', name), join(cwd, 'node_modules', name))
    }
    const { exitCode, stderr } = await aether(['slice', 'build'], { cwd })
    expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/src\/slice.ts.1,14.: error TS/)])
  })

  test('gives CommonJS packages what they expect, also beside modules that make it themselves', async () => {
    const cwd = project({
      'src/slice.ts': `import { createRequire } from 'node:module'
        import old from 'old'
        const require = createRequire(import.meta.url)
        const __dirname = import.meta.dirname
        export default [old, require('node:path').basename(__dirname)]`,
      'node_modules/old/package.json': { name: 'old' },
      'node_modules/old/index.js': `const path = require('node:path')
        module.exports = [path.basename(__dirname), typeof require(process.env.NONE ?? 'node:os').cpus]`,
    })
    expect(await aether(['slice', 'build'], { cwd })).toMatchObject({ exitCode: 0, stderr: '' })
    const jar = await openPromise(join(cwd, 'greeter-1.0.0.jar'))
    const module = join(cwd, 'out/greeter.mjs')
    mkdirSync(dirname(module))
    for await (const entry of jar.eachEntry()) {
      if (!entry.fileName.endsWith('.mjs')) continue
      writeFileSync(module, await buffer(await jar.openReadStreamPromise(entry)))
    }
    const print = `import(${JSON.stringify(module)}).then((it) => console.log(it.default.flat().join()))`
    const { stdout } = await promisify(execFile)(process.execPath, [
      '--input-type=module',
      '-e',
      print,
    ])
    expect(stdout).toBe('out,function,out\n')
  })

  test('warns of packages with native code that they look for themselves', async () => {
    const { stderr } = await aether(['slice', 'build'], {
      cwd: project({
        'src/slice.ts': "import 'fast-add'",
        'node_modules/fast-add/package.json': { name: 'fast-add', main: 'index.js' },
        'node_modules/fast-add/index.js': 'module.exports = 1',
        'node_modules/fast-add/binding.gyp': '{}',
      }),
    })
    expect(stderr).toMatch(/warning: fast-add contains native code/)
  })

  test.each([
    [{ ...MANIFEST, name: 'Greeter' }, /has the name "Greeter".*\n.*lowercase/],
    [{ ...MANIFEST, version: undefined }, /has no version\n.*"version": "1.0.0"/],
    [{ ...MANIFEST, aether: {} }, /the slice's group.*\n.*"group": "com.acme"/],
    [{ ...MANIFEST, files: ['gone'] }, /lists gone, which does not exist/],
    ['{,}', /package.json is not valid JSON/],
  ])('says what %j lacks', async (manifest, message) => {
    const { exitCode, stderr } = await aether(['slice', 'build'], {
      cwd: project({ 'package.json': manifest }),
    })
    expect([exitCode, stderr]).toEqual([1, expect.stringMatching(message)])
  })

  test('says how to begin where there is no slice', async () => {
    const { exitCode, stderr } = await aether(['slice', 'build'], { cwd: temporaryDirectory() })
    expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/aether slice new/)])
  })
})
