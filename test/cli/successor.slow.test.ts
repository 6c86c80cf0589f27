import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { successor } from '../../src/cli/successor.ts'
import { temporaryDirectory } from './fixture.ts'

const CHECKOUT = join(import.meta.dirname, '../..')

const NODE = 'node/bin/node'

test.each([
  ['by its path', 'current/bin/aether.mjs'],
  ['by a link to it', 'aether'],
])('a restart runs the version to which the link leads by then, called %s', (_case, called) => {
  const root = temporaryDirectory()
  // The command line of the old version installs the new one and wants to restart, as a node does.
  plantVersion(
    root,
    'v1',
    `import { rmSync, symlinkSync } from 'node:fs'
    export async function runCli(args, { startNode }) {
      await startNode({})
      rmSync('${root}/current')
      symlinkSync('v2', '${root}/current')
      return 75
    }`,
  )
  plantVersion(
    root,
    'v2',
    `export async function runCli(args) {
      process.stdout.write('v2 ' + args)
      return 0
    }`,
  )
  symlinkSync('v1', join(root, 'current'))
  symlinkSync('current/bin/aether.mjs', join(root, 'aether'))
  const args = [join(root, called), 'start', '--new-admin-token', '--json']
  const ran = spawnSync(process.execPath, args, { encoding: 'utf8' })
  expect(ran).toMatchObject({ status: 0, stdout: 'v2 start,--json' })
})

test('a command that is no node passes on the exit code 75, and is not repeated', () => {
  const root = temporaryDirectory()
  plantVersion(root, 'v1', `export const runCli = async () => (process.stdout.write('ran'), 75)`)
  const args = [join(root, 'v1/bin/aether.mjs'), 'task', 'run']
  const ran = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 30_000 })
  expect(ran).toMatchObject({ status: 75, stdout: 'ran' })
})

test('a Node that came with the old version gives way to that of the new one', () => {
  const root = temporaryDirectory()
  for (const version of ['v1', 'v2']) {
    plant(join(root, version, 'bin/aether.mjs'), '')
    plant(join(root, version, NODE), '')
  }
  symlinkSync('v2', join(root, 'current'))
  const launcher = join(root, 'current/bin/aether.mjs')
  const next = () => successor(launcher, join(root, 'v1', NODE), join(root, 'v1'))
  expect(next()).toEqual({ node: join(root, 'v2', NODE), launcher })
  rmSync(join(root, 'v2', NODE))
  expect(next()).toEqual({ node: join(root, 'v1', NODE), launcher })
})

test('without a launcher that was called, it is that of this version', () => {
  const launcher = join(CHECKOUT, 'bin/aether.mjs')
  expect(successor()).toEqual({ node: process.execPath, launcher })
  expect(successor('/no/such/bin/aether.mjs').launcher).toBe(launcher)
})

/** A checkout with the real launcher and process, and `program` as its command line. */
function plantVersion(root: string, version: string, program: string): void {
  const directory = join(root, version)
  // Older than the source, which is run then.
  plant(join(directory, 'dist/cli/main.js'), '')
  utimesSync(join(directory, 'dist/cli/main.js'), 0, 0)
  const files = [
    'bin/aether.mjs',
    'src/cli/main.ts',
    'src/cli/successor.ts',
    'src/base/exit-code.ts',
  ]
  for (const file of files) cpSync(join(CHECKOUT, file), join(directory, file))
  plant(join(directory, 'package.json'), '{ "type": "module" }')
  plant(join(directory, 'src/cli/program.ts'), program)
  plant(join(directory, 'src/node/index.ts'), 'export function startNode() {}')
}

function plant(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}
