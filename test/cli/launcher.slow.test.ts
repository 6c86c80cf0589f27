import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import manifest from '../../package.json' with { type: 'json' }
import { temporaryDirectory } from './fixture.ts'

const LAUNCHER = join(import.meta.dirname, '../../bin/aether.mjs')

test('names Node in its first line, from which npm makes the command for Windows', () => {
  expect(readFileSync(LAUNCHER, 'utf8')).toMatch(/^#!\/usr\/bin\/env node\n/)
})

test('runs the command line of a checkout', async () => {
  const { exitCode, stdout } = await run(LAUNCHER, ['version'])
  expect({ exitCode, stdout }).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/^aether /),
  })
  expect(await run(LAUNCHER, ['nonsense'])).toMatchObject({ exitCode: 2 })
})

test.skipIf(process.platform !== 'linux')(
  'ends with the same code when nobody can be told why',
  async () => {
    const full = openSync('/dev/full', 'w')
    const child = spawn(process.execPath, [LAUNCHER, 'nonsense'], {
      stdio: ['ignore', 'ignore', full],
    })
    closeSync(full)
    expect(await once(child, 'exit')).toEqual([2, null])
  },
)

test('runs what was compiled where there is no source', async () => {
  const root = temporaryDirectory()
  plant(root, 'bin/aether.mjs', readFileSync(LAUNCHER, 'utf8'))
  plant(root, 'dist/cli/main.js', "process.stdout.write('compiled ' + process.argv.slice(2))\n")
  plant(root, 'package.json', '{ "type": "module" }')
  expect(await run(join(root, 'bin/aether.mjs'), ['a', 'b'])).toMatchObject({
    stdout: 'compiled a,b',
  })
})

test.skipIf(process.platform !== 'linux')(
  'gives the disk more threads than Node does',
  async () => {
    const root = temporaryDirectory()
    plant(root, 'bin/aether.mjs', readFileSync(LAUNCHER, 'utf8'))
    const main = `
    import { readdirSync } from 'node:fs'
    import { readFile } from 'node:fs/promises'
    await Promise.all(Array.from({ length: 64 }, () => readFile(import.meta.filename)))
    process.stdout.write(String(readdirSync('/proc/self/task').length))`
    plant(root, 'dist/cli/main.js', main)
    plant(root, 'package.json', '{ "type": "module" }')
    const threads = async (script: string) => Number((await run(join(root, script), [])).stdout)
    expect((await threads('bin/aether.mjs')) - (await threads('dist/cli/main.js'))).toBe(12)
  },
)

test.each(['16.20.2', '24.11.0', '26.9.0'])(
  'tells Node %s which Node it needs',
  async (version) => {
    expect(await run(plantForNode(version), [])).toEqual({
      exitCode: 78,
      stdout: '',
      stderr: `aether: ${process.execPath} is Node ${version}, but Aether needs 26.10 or newer: install it from https://nodejs.org\n`,
    })
  },
)

test.each([`${manifest.engines.node.slice(2)}.0`, '26.10.0', '27.0.0'])(
  'runs on Node %s',
  async (version) => {
    expect(await run(plantForNode(version), [])).toEqual({ exitCode: 0, stdout: '[]', stderr: '' })
  },
)

test('runs under a unit of 0.12.0, which starts it with sh', async () => {
  const ran = await watch(spawn('/bin/sh', [plantForNode('26.10.0'), 'start', 'a b']))
  expect(ran).toEqual({ exitCode: 0, stdout: '["start","a b"]', stderr: '' })
})

/** Returns a launcher that sees `version` as its Node's. Its program prints the arguments. */
function plantForNode(version: string): string {
  const root = temporaryDirectory()
  const source = readFileSync(LAUNCHER, 'utf8').replaceAll('process.versions.node', `'${version}'`)
  plant(root, 'dist/cli/main.js', 'process.stdout.write(JSON.stringify(process.argv.slice(2)))')
  return plant(root, 'bin/aether.mjs', source)
}

function plant(root: string, path: string, text: string): string {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), text)
  return join(root, path)
}

function run(launcher: string, args: readonly string[]) {
  return watch(spawn(process.execPath, [launcher, ...args]))
}

async function watch(child: ChildProcessWithoutNullStreams) {
  const output = Promise.all([text(child.stdout), text(child.stderr)])
  const [exitCode] = await once(child, 'close')
  const [stdout, stderr] = await output
  return { exitCode, stdout, stderr }
}
