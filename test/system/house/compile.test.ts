/** `scripts/compile.ts` in a tiny project, whose build copies one file. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { temporaryDirectory } from '../../support/fixture/server.ts'

test('a build is skipped only while its inputs and outputs are unchanged', () => {
  const cwd = temporaryDirectory()
  const write = (path, text) => writeFileSync(join(cwd, path), text)
  cpSync(join(import.meta.dirname, '../../../scripts/compile.ts'), join(cwd, 'scripts/compile.ts'))
  mkdirSync(join(cwd, 'src'))
  write('src/a', 'first')
  write('scripts/build.ts', "require('node:fs').cpSync('src/a', 'lib/maven/a')")
  const compile = () => {
    const { status, stderr } = spawnSync(process.execPath, ['scripts/compile.ts'], { cwd })
    if (status !== 0) return 'failed'
    return stderr.includes('compiling') ? 'built' : 'skipped'
  }

  expect(compile()).toBe('failed')
  mkdirSync(join(cwd, 'node_modules'))
  expect([compile(), compile()]).toEqual(['built', 'skipped'])
  write('src/a', 'second')
  expect(compile()).toBe('built')
  write('lib/maven/a', 'of a release build')
  expect(compile()).toBe('built')
  rmSync(join(cwd, 'src/a'))
  expect([compile(), compile()]).toEqual(['failed', 'failed'])
})
