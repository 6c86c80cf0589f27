import { execFile, spawnSync } from 'node:child_process'
import { chmodSync, cpSync, existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { temporaryDirectory } from './fixture.ts'

const ROOT = join(import.meta.dirname, '../..')
const BUILDING = /^aether: building the program.*\n$/

/** The superuser may write everywhere, so another one runs what must not. */
const nobody = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {}

test('an installation from Git is built by its first starts, also by several at once', async () => {
  const installed = installFromGit()
  const [first, second] = await Promise.all([version(installed), version(installed)])
  for (const { stdout, stderr } of [first, second]) {
    expect(stdout).toMatch(/^aether \d/)
    expect(stderr).toMatch(BUILDING)
  }
  expect(await version(installed)).toEqual({ stdout: first.stdout, stderr: '' })
  const services = (root: string) => readdirSync(join(root, 'lib/infra'))
  expect(services(installed)).toEqual(services(ROOT))
})

test('an installation from Git has the export for authors of slices', async () => {
  const project = join(installFromGit(), '../..')
  const program = "import('aether/slice').then((it) => console.log(Object.keys(it).join()))"
  const { stdout } = await promisify(execFile)(process.execPath, ['-e', program], { cwd: project })
  expect(stdout).toContain('defineSlice')
})

test.skipIf(spawnSync(process.execPath, ['--version'], nobody).status !== 0)(
  'where the package belongs to somebody else, the build is kept in the cache',
  async () => {
    const installed = installFromGit()
    chmodSync(installed, 0o555)
    const cache = temporaryDirectory()
    chmodSync(cache, 0o777)
    const env = { ...process.env, XDG_CACHE_HOME: cache }
    const first = await version(installed, { ...nobody, env })
    expect(first).toEqual({
      stdout: expect.stringMatching(/^aether/),
      stderr: expect.stringMatching(BUILDING),
    })
    expect(await version(installed, { ...nobody, env })).toEqual({ ...first, stderr: '' })
    expect(existsSync(join(installed, 'dist'))).toBe(false)
    const nowhere = { ...process.env, XDG_CACHE_HOME: '/dev/null' }
    await expect(version(installed, { ...nobody, env: nowhere })).rejects.toMatchObject({
      code: 1,
      stderr: expect.stringContaining('XDG_CACHE_HOME'),
    })
    chmodSync(installed, 0o755)
  },
)

/** What npm makes of a Git URL: the files that the manifest names, below node_modules and beside the packages. */
function installFromGit(): string {
  const parent = temporaryDirectory()
  chmodSync(parent, 0o755)
  // Like every path on Windows, this one cannot be imported as it is.
  const root = join(parent, 'Java and C#')
  const installed = join(root, 'node_modules/aether')
  mkdirSync(installed, { recursive: true })
  for (const name of [
    'bin',
    'lib/java',
    'lib/slice',
    'scripts',
    'docs',
    'src',
    'package.json',
    'LICENSE',
  ]) {
    cpSync(join(ROOT, name), join(installed, name), { recursive: true })
  }
  for (const name of readdirSync(join(ROOT, 'node_modules'))) {
    symlinkSync(join(ROOT, 'node_modules', name), join(root, 'node_modules', name))
  }
  return installed
}

function version(installed: string, options: object = {}) {
  const args = [join(installed, 'bin/aether.mjs'), 'version']
  return promisify(execFile)(process.execPath, args, { encoding: 'utf8', ...options })
}
