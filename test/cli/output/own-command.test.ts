import { execFileSync } from 'node:child_process'
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { expect, test } from 'vitest'
import { ownCommand } from '../../../src/cli/output/own-command.ts'
import { temporaryDirectory } from '../fixture.ts'

test('is the name where the shell finds this program by it', () => {
  const { launcher, directory } = install("it's here")
  symlinkSync(launcher, join(directory, 'aether'))
  expect(ownCommand(launcher, ['/no', directory].join(delimiter))).toBe('aether')
})

test('is a path that a shell can run where the name is unknown, that of another program, or known to npm alone', () => {
  const { launcher, directory } = install("it's here")
  const other = temporaryDirectory()
  writeFileSync(join(other, 'aether'), '')
  const ofNpm = join(directory, 'node_modules/.bin')
  mkdirSync(ofNpm, { recursive: true })
  symlinkSync(launcher, join(ofNpm, 'aether'))
  for (const path of [undefined, directory, other, ofNpm]) {
    const command = ownCommand(launcher, path)
    expect(execFileSync('sh', ['-c', `${command} x`], { encoding: 'utf8' })).toBe('ours x\n')
  }
})

test('is the command that starts the Node that came with the program', () => {
  const { launcher, directory } = install('program')
  writeFileSync(join(directory, 'aether'), '#!/bin/sh\n', { mode: 0o755 })
  expect(ownCommand(launcher, undefined)).toBe(join(directory, 'aether'))
})

function install(name: string): { launcher: string; directory: string } {
  const directory = join(realpathSync(temporaryDirectory()), name)
  mkdirSync(directory)
  const launcher = join(directory, 'aether.mjs')
  writeFileSync(launcher, '#!/bin/sh\necho ours "$@"\n', { mode: 0o755 })
  return { launcher, directory }
}
