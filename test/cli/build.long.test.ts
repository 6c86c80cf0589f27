import { execFile } from 'node:child_process'
import { cpSync, globSync, readdirSync, readFileSync, statSync, symlinkSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, expect, test } from 'vitest'
import { UNBUNDLED } from '../../src/cli/own-package.ts'
import { readSliceJar } from '../../src/slice/jar.disk.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'

const run = promisify(execFile)
const ROOT = join(import.meta.dirname, '../..')

/** A checkout that has been built. */
let root: string

beforeAll(async () => {
  root = checkout()
  await run(process.execPath, [join(root, 'scripts/build.ts')])
})

test('puts the program in place after all that it loads', () => {
  const built = ['dist/cli', 'dist/runner', 'lib/infra'].flatMap((directory) =>
    readdirSync(join(root, directory)).map((name) => join(directory, name)),
  )
  const placed = (path: string) => statSync(join(root, path), { bigint: true }).ctimeNs
  const main = join('dist/cli', 'main.js')
  expect(built).toContain(main)
  expect(built.filter((path) => placed(path) > placed(main))).toEqual([])
})

test('imports only packages that are installed with it, and has the licences of the others', () => {
  const read = (path: string) => readFileSync(join(root, path), 'utf8')
  const imported = globSync('dist/cli/*.js', { cwd: root })
    .flatMap((path) => [...read(path).matchAll(/(?:^|[;}])import\b[^;"()]*from\s*"([^".]+)"/gm)])
    .map(([, name = '']) => name)
    .filter((name) => !isBuiltin(name))
  expect([...new Set(imported)].sort()).toEqual(UNBUNDLED)
  expect(read('dist/cli/LICENSES')).toMatch(/^hono \S+\n\nMIT License\n\nCopyright/m)
})

test('makes modules that take little memory', async () => {
  const jars = globSync(join(root, 'lib/infra/*.jar'))
  const modules = [
    ...globSync(join(root, 'dist/{cli,launch,runner}/*.js')).map((path) => readFileSync(path)),
    ...(await Promise.all(jars.map(async (path) => (await readSliceJar(path)).value.module))),
  ].map(String)
  // One character beyond Latin-1 has V8 keep the whole text with two bytes for each.
  expect(modules.flatMap((text) => text.match(/.{0,40}[^\0-\xff].{0,40}/) ?? [])).toEqual([])
  // That import loads Node's library for `fetch`.
  expect(modules.filter((text) => /from\s*"(node:)?http"/.test(text))).toHaveLength(0)
})

test('packs the program that it has built first', async () => {
  const { stdout } = await run('npm', ['run', 'pack', '--', '--dry-run', '--json'], {
    cwd: checkout(),
  })
  expect(stdout).toContain('"dist/cli/main.js"')
  expect(stdout).toContain('"dist/runner/main.driver.js"')
  expect(stdout).toContain('"LICENSE"')
  expect(stdout).not.toContain('"src/')
  expect(stdout).toContain('"lib/slice/index.d.ts"')
  expect(stdout).toMatch(/"lib\/infra\/artifact-repo-.*\.jar"/)
})

/** The directory of a checkout that shares all but the build with this one, and has none yet. */
function checkout(): string {
  const directory = temporaryDirectory()
  for (const name of [
    ...['bin', 'lib/java', 'lib/slice', 'scripts', 'docs', 'package.json'],
    ...['.npmrc', 'LICENSE', 'README.md'],
  ])
    cpSync(join(ROOT, name), join(directory, name), { recursive: true })
  for (const name of ['src', 'node_modules']) symlinkSync(join(ROOT, name), join(directory, name))
  return directory
}
