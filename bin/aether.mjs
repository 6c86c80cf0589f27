#!/usr/bin/env node
':' //; exec node "$0" "$@" # The systemd units of 0.12.0 run this file with sh.

// Checks Node's version, and launches the command line. This file uses only Node 16 syntax, so that
// an old Node prints a sentence instead of a syntax error.

// An `import` would also load the module's streams and promises. Old Nodes do not get to use these.
const { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } =
  process.getBuiltinModule?.('node:fs') ?? {}

/**
 * The first release on which Aether works. Up to 26.8 `node:ffi` needs a flag, and on 26.9 a slice's
 * HTTP server does not finish closing while it has a multiplexed call.
 */
const NODE_NEEDED = '26.10'

/** The systemd unit does not retry a start that ends with this code. */
const EXIT_NEEDS_OPERATOR = 78

/**
 * Size of the libuv thread pool, which runs file reads, writes and syncs. With the default of 4,
 * four syncing uploads occupy every thread and block all downloads.
 */
const THREAD_POOL_SIZE = 16

/** Each command that the client lacks has one of these words. The full program has all commands. */
const FULL_PROGRAM_WORDS = /^(start|serve|stop|salvage|backup|slice|init|join|form|recover)$/

/** Signals that request termination. */
const STOP_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP']

/**
 * Poll interval for parent processes. It must stay under one second, the window in which a node
 * treats two stop signals as one.
 */
const ANCESTRY_CHECK_MS = 250

/** Base of the exit code for a signal. As in shells, the signal's number is added to it. */
const SIGNAL_EXIT_CODE_BASE = 128

/**
 * Time for which compiled code is kept. Each version and each data directory adds a few megabytes,
 * and compiling them again takes a fraction of a second.
 */
const CODE_AGE_MS_MAX = 14 * 24 * 3_600_000

await main()

async function main() {
  const version = process.versions.node
  if (isOlder(version, NODE_NEEDED)) {
    process.stderr.write(
      `aether: ${process.execPath} is Node ${version}, but Aether needs ${NODE_NEEDED} or newer: install it from https://nodejs.org\n`,
    )
    process.exitCode = EXIT_NEEDS_OPERATOR
    return
  }
  if (isAwaitedByNpm()) exitWithAncestors()
  if (process.pid === 1) exitOnSignals()
  process.env['UV_THREADPOOL_SIZE'] ??= `${THREAD_POOL_SIZE}`
  const entry = await findEntryPoint()
  if (entry !== undefined) await import(entry)
}

/** Reports whether `version` is older than `other`, which may omit its last numbers. */
function isOlder(version, other) {
  const numbers = version.split('.').map(Number)
  const differences = other.split('.').map((part, index) => numbers[index] - Number(part))
  return differences.find((difference) => difference !== 0) < 0
}

/**
 * Returns the URL of the module to run. Prefers the compiled program, which starts much faster and
 * uses a third less memory, unless the source has changed since the last build. A packaged install
 * has no source, an npm install from Git has no compiled program, and the client has only itself.
 */
async function findEntryPoint() {
  const root = new URL('../', import.meta.url)
  const source = new URL('src/', root)
  const full = new URL('dist/cli/main.js', root)
  const hasSource = existsSync(source)
  if (hasSource && !existsSync(full)) {
    const built = (await import('../scripts/first-build.mjs')).builtEntry()
    return built && chooseBundle(built).href
  }
  const bundle = chooseBundle(full)
  // Node does not strip types inside node_modules, and nobody edits the source there.
  const isEditable = hasSource && !root.pathname.includes('/node_modules/')
  if (!isEditable || !isOutdated(bundle, root)) return bundle.href
  if (process.argv.includes('start')) {
    process.stderr.write(
      'aether: the source has changed since the last build, so the services in lib/infra may be outdated. Rebuild them with npm run compile.\n',
    )
  }
  return new URL('cli/main.ts', source).href
}

/** Returns the client's bundle, which starts faster, unless the command may need the `full` one. */
function chooseBundle(full) {
  const client = new URL('../client/main.js', full)
  const needsFull = process.argv.slice(2).some((word) => FULL_PROGRAM_WORDS.test(word))
  const isFull = !existsSync(client) || (needsFull && existsSync(full))
  useCompileCache({ prunes: isFull })
  return isFull ? full : client
}

/** Reports whether a source file is newer than the bundle, which may list the files that count. */
function isOutdated(bundle, root) {
  const directory = process.getBuiltinModule('node:url').fileURLToPath(root)
  const list = new URL('SOURCES', bundle)
  const paths = existsSync(list)
    ? readFileSync(list, 'utf8').split('\n')
    : readdirSync(`${directory}src`, { recursive: true }).map((name) => `src/${name}`)
  const builtMs = statSync(bundle).mtimeMs
  const changedMs = (path) => statSync(directory + path, { throwIfNoEntry: false })?.mtimeMs
  return paths.some((path) => (changedMs(path) ?? Infinity) > builtMs)
}

/**
 * Keeps V8's compiled code for the next command. Whoever can change it can run code as this user, so
 * it is kept only in a folder of this user: not in /tmp, and not in a home that sudo has passed on.
 */
function useCompileCache({ prunes }) {
  const { XDG_CACHE_HOME, LOCALAPPDATA, HOME } = process.env
  const caches = XDG_CACHE_HOME || LOCALAPPDATA
  // The home of the package's user is its configuration directory.
  if (!caches && HOME === '/etc/aether') return
  try {
    const { uid, mode } = statSync(caches || HOME)
    const isPrivate =
      process.platform === 'win32' || (uid === process.getuid() && (mode & 0o022) === 0)
    if (!isPrivate) return
    const directory = `${caches || `${HOME}/.cache`}/aether/code`
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    if (prunes) removeOldCode(directory)
    process.getBuiltinModule('node:module').enableCompileCache(directory)
  } catch {
    // Without a cache, a command only starts more slowly.
  }
}

function removeOldCode(directory) {
  for (const name of readdirSync(directory, { recursive: true })) {
    const path = `${directory}/${name}`
    const entry = statSync(path)
    if (entry.isFile() && Date.now() - entry.mtimeMs > CODE_AGE_MS_MAX) rmSync(path)
  }
}

/**
 * Reports whether this command runs in the foreground of an npm script, which includes `npx`. A
 * script that starts a background job may leave a node running on purpose.
 */
function isAwaitedByNpm() {
  const script = process.env['npm_lifecycle_script'] ?? ''
  const runsAether = /(^|[\s/'"])aether(\.mjs)?(['"\s]|$)/.test(script)
  // A single `&` that is not part of `&&` or of a redirection such as `2>&1`.
  const startsBackgroundJob = /(?<![&<>])&(?!&)/.test(script)
  return runsAether && !startsBackgroundJob
}

/**
 * Shuts this process down gracefully when a parent that waits for it exits. npm forwards SIGTERM
 * only to the script's shell, which exits without passing it on, and SIGKILL cannot be forwarded.
 */
function exitWithAncestors() {
  const initialAncestors = readAncestors()
  const timer = setInterval(() => {
    if (readAncestors() === initialAncestors) return
    clearInterval(timer)
    process.kill(process.pid, 'SIGTERM')
  }, ANCESTRY_CHECK_MS)
  timer.unref()
}

/**
 * Returns a string that identifies the parent process, and also the grandparent if the parent is
 * `sh -c`. The grandparent is available only on Linux.
 */
function readAncestors() {
  const { ppid } = process
  try {
    const [, firstArgument] = readFileSync(`/proc/${ppid}/cmdline`, 'utf8').split('\0')
    if (firstArgument !== '-c') return `${ppid}`
    const parentStatus = readFileSync(`/proc/${ppid}/status`, 'utf8')
    const grandparent = /^PPid:.*/m.exec(parentStatus)
    return `${ppid} ${grandparent}`
  } catch {
    return `${ppid}`
  }
}

/**
 * Exits on termination signals that have no other listener. The kernel ignores unhandled signals
 * for PID 1, which is this process in a container.
 */
function exitOnSignals() {
  const { constants } = process.getBuiltinModule('node:os')
  for (const signal of STOP_SIGNALS) {
    process.on(signal, () => {
      const isOnlyListener = process.listenerCount(signal) === 1
      if (isOnlyListener) process.exit(SIGNAL_EXIT_CODE_BASE + constants.signals[signal])
    })
  }
}
