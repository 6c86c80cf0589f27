/** What `aether slice new` makes, as its author uses it. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import {
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { until } from '../../../platform/cluster/site.ts'
import { TeamNode } from '../../../platform/team-node.ts'
import { cleanEnvironment } from '../../../support/fixture/environment.ts'
import { freePort } from '../../../support/fixture/port.ts'
import { temporaryDirectory } from '../../fixture.ts'

const run = promisify(execFile)
const ROOT = join(import.meta.dirname, '../../../..')

/** A new project; its packages are those of this checkout, but for the program that it brings. */
async function newProject(program: string): Promise<string> {
  const parent = temporaryDirectory()
  await run(process.execPath, [program, 'slice', 'new', 'place-order'], { cwd: parent })
  const project = join(parent, 'place-order')
  const packages = join(project, 'node_modules')
  mkdirSync(packages)
  for (const name of readdirSync(join(ROOT, 'node_modules'))) {
    symlinkSync(join(ROOT, 'node_modules', name), join(packages, name))
  }
  const [packed = ''] = readdirSync(join(project, 'vendor'))
  await run('tar', ['-xzf', join(project, 'vendor', packed), '-C', packages])
  renameSync(join(packages, 'package'), join(packages, 'aether'))
  return project
}

function packedIn(project: string): readonly [string, string] {
  const [name = ''] = readdirSync(join(project, 'vendor'))
  return [name, readFileSync(join(project, 'vendor', name), 'base64')]
}

test('a new project has a green test and no errors, and its program makes the same one again', async () => {
  const project = await newProject(join(ROOT, 'bin/aether.mjs'))
  const { stdout } = await run(process.execPath, ['--test'], { cwd: project })
  expect(stdout).toMatch(/pass 1\b/)
  const compiler = join(ROOT, 'node_modules/typescript/bin/tsc')
  await run(process.execPath, [compiler], { cwd: project })
  const again = await newProject(join(project, 'node_modules/aether/bin/aether.mjs'))
  expect(packedIn(again)).toEqual(packedIn(project))
  await run(process.execPath, [join(ROOT, 'bin/aether.mjs'), 'slice', 'update'], { cwd: again })
  expect(packedIn(again)).toEqual(packedIn(project))
})

test('an installation from Git packs itself too', async () => {
  const installed = join(temporaryDirectory(), 'node_modules/aether')
  for (const name of [
    'bin',
    'lib/java',
    'lib/slice',
    'scripts',
    'docs',
    'src',
    'package.json',
    'LICENSE',
    'README.md',
  ])
    cpSync(join(ROOT, name), join(installed, name), { recursive: true })
  for (const name of readdirSync(join(ROOT, 'node_modules')))
    symlinkSync(join(ROOT, 'node_modules', name), join(installed, '..', name))
  const project = await newProject(join(installed, 'bin/aether.mjs'))
  const { stdout } = await run(process.execPath, ['--test'], { cwd: project })
  expect(stdout).toMatch(/pass 1\b/)
})

test("a new project's blueprint runs its jar", async () => {
  const project = await newProject(join(ROOT, 'bin/aether.mjs'))
  await run(process.execPath, [join(ROOT, 'bin/aether.mjs'), 'slice', 'build'], { cwd: project })
  const node = new TeamNode()
  await node.start()
  onTestFinished(() => node.run('stop'))
  await node.ok('deploy', join(project, 'place-order-1.0.0.jar'))
  await node.ok('blueprint apply', join(project, 'blueprint.toml'))
  const headers = { 'Content-Type': 'application/json' }
  const placed = await fetch(`${node.router}/api/place-order`, {
    method: 'POST',
    headers,
    body: '{"item":"book"}',
  })
  expect(await placed.json()).toMatchObject({ item: 'book' })
})

test('aether slice dev runs the slice again after each change, and ends all that it started', async () => {
  const project = await newProject(join(ROOT, 'bin/aether.mjs'))
  // Without a blueprint, the command routes to a plain fetch handler.
  rmSync(join(project, 'blueprint.toml'))
  const source = join(project, 'src/slice.ts')
  const write = (text: string) =>
    writeFileSync(source, `export default () => new Response('${text}')\n`)
  write('one')
  const url = `http://127.0.0.1:${await freePort()}`
  const env = { ...cleanEnvironment(), AETHER_SERVER: url, XDG_CONFIG_HOME: project }
  const child = spawn(process.execPath, [join(ROOT, 'bin/aether.mjs'), 'slice', 'dev'], {
    cwd: project,
    env,
  })
  const told = collect(child)
  try {
    await until(() => /running after.*Press Ctrl-C to stop/s.test(told()))
    const address = /http:\/\/\S+\/place-order\//.exec(told())?.[0] ?? ''
    const answer = async () => (await fetch(address)).text()
    expect(await answer()).toBe('one')
    write('two')
    await until(async () => (await answer()) === 'two')
    writeFileSync(source, 'export default () => new Response(;\n')
    await until(() => /cannot be built.*slice\.ts:1:/s.test(told()))
    expect(await answer()).toBe('two')
    const ended = new Promise((resolve) => child.once('exit', resolve))
    child.kill('SIGINT')
    expect(await ended).toBe(0)
    await expect(fetch(address)).rejects.toThrow()
    await expect(fetch(url)).rejects.toThrow()
  } catch (cause) {
    console.log(told())
    throw cause
  } finally {
    child.kill('SIGTERM')
  }
})

function collect({ stdout, stderr }: ChildProcess): () => string {
  let text = ''
  for (const stream of [stdout, stderr]) stream?.on('data', (bytes) => (text += bytes))
  return () => text
}
