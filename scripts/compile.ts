/** Runs `build.ts`, unless neither its inputs nor its outputs have changed since it last ran. */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

const ROOT = join(import.meta.dirname, '..')

const INPUTS = [
  'src',
  'docs',
  'scripts',
  'lib/slice',
  'lib/java/src',
  'lib/java/pom.xml',
  'package.json',
  'package-lock.json',
  'LICENSE',
]
const OUTPUTS = ['dist', 'lib/infra', 'lib/maven']

/** `npm ci` deletes this file, so new packages cause a build too. */
const STAMP = join(ROOT, 'node_modules/.cache/aether-build')

/** Resolves with whether the build is current. A failed build has printed its errors. */
export async function compileIfChanged(): Promise<boolean> {
  if (!existsSync(join(ROOT, 'node_modules'))) {
    process.stderr.write('aether: the packages are not installed. Run: npm ci\n')
    return false
  }
  // Read first, so that a file that is saved during the build causes another.
  const inputs = fingerprintOf(INPUTS)
  const isUnchanged =
    existsSync(STAMP) && readFileSync(STAMP, 'utf8') === inputs + fingerprintOf(OUTPUTS)
  if (isUnchanged && !(await hasNewJdk())) return true

  process.stderr.write('aether: compiling the source\n')
  const args = [join(ROOT, 'scripts/build.ts'), '--quiet']
  if (spawnSync(process.execPath, args, { stdio: 'inherit' }).status !== 0) return false
  mkdirSync(dirname(STAMP), { recursive: true })
  writeFileSync(STAMP, inputs + fingerprintOf(OUTPUTS))
  return true
}

/** Reports whether the last build left out the Java library, which can now be built. */
async function hasNewJdk(): Promise<boolean> {
  if (readdirSync(join(ROOT, 'lib/maven')).length > 0) return false
  const { findJdk } = await import('./build-java.ts')
  return (await findJdk()) !== undefined
}

function fingerprintOf(paths: readonly string[]): string {
  return hash('sha256', paths.flatMap((path) => describeTree(join(ROOT, path))).join('\n'))
}

function describeTree(path: string): string[] {
  const stats = statSync(path, { throwIfNoEntry: false })
  const names = stats?.isDirectory() ? readdirSync(path) : []
  const below = names.flatMap((name) => describeTree(join(path, name)))
  return [`${path} ${stats?.size} ${stats?.mtimeMs}`, ...below]
}

if (import.meta.main && !(await compileIfChanged())) process.exitCode = 1
