import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { expandWildcards } from '../../src/cli/input/wildcards.ts'
import { NeedsLinux, rejectNodeCommandsOnWindows } from '../../src/cli/input/windows.ts'
import { defineProgram } from '../../src/cli/program.ts'
import { temporaryDirectory } from './fixture.ts'

const BEGUN = new Error('the action would begin')

function runOnWindows(line: string) {
  const program = defineProgram({}, () => {})
  rejectNodeCommandsOnWindows('win32', program)
  program.hook('preAction', () => Promise.reject(BEGUN))
  return program.parseAsync(line.split(' '), { from: 'user' })
}

test.each(['start', 'cluster start', 'slice dev'])('Windows refuses aether %s', async (line) => {
  const thrown = await runOnWindows(line).catch((cause) => cause)
  expect(thrown).toBeInstanceOf(NeedsLinux)
  expect(thrown.failure.next).toMatch(/WSL.*container/)
})

test.each(['login', 'deploy a.jar', 'cluster status'])('Windows runs aether %s', async (line) => {
  await expect(runOnWindows(line)).rejects.toBe(BEGUN)
})

test.each([
  ['*.jar', ['a.jar', 'bb.jar']],
  ['?.*', ['a.jar', 'a.pom']],
  ['*.war', ['*.war']],
  ['[a].jar', ['[a].jar']],
])('the argument %s names the files %j', (pattern, names) => {
  const directory = join(temporaryDirectory(), 'My Projects (x86) [old]')
  mkdirSync(directory)
  for (const name of ['bb.jar', 'a.jar', 'a.pom']) writeFileSync(join(directory, name), '')
  expect(expandWildcards(join(directory, pattern))).toEqual(names.map((it) => join(directory, it)))
})
