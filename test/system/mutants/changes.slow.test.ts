import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { changedSinceRelease, withTestImports } from './changes.ts'

function createRepository() {
  const root = mkdtempSync(join(tmpdir(), 'aether-changes-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const env = { PATH: process.env['PATH'], EMAIL: 'test@example.com' }
  const git = (...args) =>
    execFileSync('git', ['-c', 'user.name=test', ...args], { cwd: root, env, stdio: 'pipe' })
  const write = (files) => {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true })
      writeFileSync(join(root, path), text)
    }
  }
  const commit = (files) => {
    write(files)
    git('add', '.')
    git('commit', '--message', 'change')
  }
  git('init')
  return { root, write, commit }
}

const manifest = (version, name = 'a') => JSON.stringify({ name, version }, null, 2)

test('lists the committed, edited and new files since the last release', () => {
  const { root, write, commit } = createRepository()
  commit({ 'package.json': manifest('1.0.0'), edited: '' })
  commit({ released: '' })
  commit({ 'package.json': manifest('1.1.0') })
  commit({ committed: '' })
  commit({ 'package.json': manifest('1.1.0', 'b') })
  write({ edited: 'text', added: '' })
  expect(changedSinceRelease(root)).toEqual(
    new Set(['package.json', 'committed', 'edited', 'added']),
  )
})

test('does not report a clone without history as unchanged', () => {
  const { root, commit } = createRepository()
  commit({ 'package.json': manifest('1.0.0') })
  expect(changedSinceRelease(root)).toBeUndefined()
})

test('follows imports through models, but not into the source', () => {
  const { root, write } = createRepository()
  write({
    'test/a/a.test.ts': "import { model } from '../model.ts'\nimport { a } from '../../src/a.ts'",
    'test/model.ts': "import {\n  twin,\n} from './twin.ts'",
    'test/twin.ts': "import { model } from './model.ts'",
    'src/a.ts': '',
  })
  expect(withTestImports(root, ['test/a/a.test.ts'])).toEqual(
    new Set(['test/a/a.test.ts', 'test/model.ts', 'test/twin.ts']),
  )
})
