/**
 * Builds the program on its first start. An installation from Git contains only the source, because
 * npm runs install scripts only when allowed to. The output goes into the package directory, or
 * into the user's cache if that directory is not writable.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  accessSync,
  constants,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  statSync,
  symlinkSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const MANIFEST = join(ROOT, 'package.json')
const ENTRY = 'dist/cli/main.js'

/**
 * Returns the URL of the built program, and builds it if necessary. If the build fails, prints the
 * reason and returns undefined.
 */
export function builtEntry() {
  const home = isWritable(ROOT) ? ROOT : cacheDirectory()
  const entry = join(home, ENTRY)
  if (!existsSync(entry)) {
    const isBuilt = build(home)
    if (!isBuilt) return undefined
  }
  return pathToFileURL(entry)
}

/**
 * Runs the build, and reports whether it succeeded. Concurrent builds are safe, because each file
 * is replaced atomically and the entry point is written last.
 */
function build(home) {
  process.stderr.write('aether: building the program, which is done once\n')
  try {
    if (home !== ROOT) prepareCache(home)
  } catch (cause) {
    reportFailure(`neither ${ROOT} nor the cache can be written to: ${cause.message}`)
    return false
  }
  const loader = new URL('typescript.mjs', import.meta.url).href
  const script = fileURLToPath(new URL('build.ts', import.meta.url))
  const args = ['--import', loader, script, '--quiet', home]
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  if (status === 0) return true
  reportFailure(`the build failed:\n${stderr.trim()}`)
  return false
}

function reportFailure(reason) {
  process.stderr.write(
    `aether: ${reason}\n` +
      `  Run \`aether version\` once as a user who may write to ${ROOT}, or name another directory in\n` +
      '  XDG_CACHE_HOME. When packages are missing, install Aether again, without --omit=optional.\n',
  )
  process.exitCode = 1
}

/** Returns the cache directory. It changes with each installation, since npm replaces the files. */
function cacheDirectory() {
  const caches = process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache')
  const installation = `${MANIFEST} ${statSync(MANIFEST).ctimeMs}`
  const name = createHash('sha256').update(installation).digest('hex').slice(0, 16)
  return join(caches, 'aether', name)
}

/**
 * Copies package.json and links the dependencies into the cache, because the program resolves both
 * relative to its own location.
 */
function prepareCache(home) {
  mkdirSync(join(home, 'node_modules'), { recursive: true, mode: 0o700 })
  copyFileSync(MANIFEST, join(home, 'package.json'))
  // Node searches the same folders for every package, so any package name works here.
  const folders = createRequire(MANIFEST).resolve.paths('level') ?? []
  for (const name of Object.keys(JSON.parse(readFileSync(MANIFEST, 'utf8')).dependencies)) {
    const found = folders.map((folder) => join(folder, name)).find(existsSync)
    const link = join(home, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    try {
      if (found !== undefined) symlinkSync(found, link, 'junction')
    } catch (cause) {
      if (cause.code !== 'EEXIST') throw cause
    }
  }
}

function isWritable(directory) {
  try {
    accessSync(directory, constants.W_OK)
    return true
  } catch {
    return false
  }
}
