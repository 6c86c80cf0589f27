import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { cleanEnvironment } from '../support/fixture/environment.ts'
import { temporaryDirectory } from './fixture.ts'

const LAUNCHER = join(import.meta.dirname, '../../bin/aether.mjs')

/** In place of a node: says its process, and how it was told to end. */
const PROGRAM = `
  import { writeFileSync } from 'node:fs'
  process.on('SIGTERM', () => {
    writeFileSync('told', 'SIGTERM')
    process.exit()
  })
  setTimeout(() => {}, 60_000)
  writeFileSync('pid', String(process.pid))`

test.each([
  ['npx aether start', 'SIGTERM'],
  ['npx aether start', 'SIGKILL'],
  ['npm run repository', 'SIGTERM'],
] as const)('ends in order when `%s`, which waits for it, is sent %s', async (line, signal) => {
  const [command = '', ...args] = line.split(' ')
  const project = await run(command, args)
  project.child.kill(signal)
  await expect.poll(() => project.read('told')).toBe('SIGTERM')
})

test('outlives a script of npm that has put it into the background', async () => {
  const project = await run('npm', ['run', 'background'])
  await once(project.child, 'exit')
  // Longer than it takes to notice.
  await new Promise((resolve) => setTimeout(resolve, 600))
  expect(project.read('told')).toBeUndefined()
  process.kill(Number(project.read('pid')), 'SIGTERM')
  await expect.poll(() => project.read('told')).toBe('SIGTERM')
})

type Project = { readonly child: ChildProcess; read(file: string): string | undefined }

/** Runs a command in a project in which `aether` is installed, until that has started. */
async function run(command: string, args: readonly string[]): Promise<Project> {
  const root = temporaryDirectory()
  const installed = join(root, 'node_modules/aether')
  cpSync(LAUNCHER, join(installed, 'bin/aether.mjs'))
  plant(join(installed, 'package.json'), '{ "type": "module" }')
  plant(join(installed, 'dist/cli/main.js'), PROGRAM)
  mkdirSync(join(root, 'node_modules/.bin'))
  symlinkSync('../aether/bin/aether.mjs', join(root, 'node_modules/.bin/aether'))
  const scripts = { repository: 'aether start', background: 'aether start & sleep 1' }
  plant(join(root, 'package.json'), JSON.stringify({ scripts }))
  const child = spawn(command, args, { cwd: root, env: cleanEnvironment(), stdio: 'ignore' })
  const read = (file: string) =>
    existsSync(join(root, file)) ? readFileSync(join(root, file), 'utf8') : undefined
  await expect.poll(() => read('pid')).toMatch(/^\d+$/)
  return { child, read }
}

function plant(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}
