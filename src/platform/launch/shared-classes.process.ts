import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { constants as flags, open, readdir, readFile, rm, stat } from 'node:fs/promises'
import { constants, setPriority } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { writeDurably } from '../../base/durable-file.disk.ts'
import { Semaphore } from '../../base/semaphore.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import type { User } from '../isolation/index.ts'
import { commandAs, runAs } from '../isolation/user-namespace.process.ts'
import type { Java } from './javas.process.ts'
import type { ObjectLayout } from './jvm-options.ts'

export type SharedClasses = {
  readonly java: Java
  /** Path of the jar to run. */
  readonly jar: string
  /** Directory that only the node can write to. */
  readonly home: string
  /** Directory owned by the user that runs the program. */
  readonly work: string
  readonly user?: User | undefined
  readonly layout?: ObjectLayout
}

/**
 * Returns the JVM option for class data sharing, which speeds up startup.
 *
 * The first start records the loaded classes. A background JVM then builds an archive from that
 * list, without running the program. The option refers to an options file, so a restart uses the
 * archive as soon as it exists. Java ignores an archive from another build, as after an update; the
 * next call then builds a new archive. One that Java rejects with the program's layout is left out.
 */
export function shareClasses(shared: SharedClasses): Promise<readonly string[]> {
  // Concurrent instances must not get the option before the options file has been written.
  const { work, java, layout } = shared
  return preparations.run(`${work} ${java.path} ${layout?.check}`, () => prepare(shared))
}

const preparations = new SingleFlight<readonly string[]>()

async function prepare(shared: SharedClasses): Promise<readonly string[]> {
  const { java, home, work, layout } = shared
  if (java.version < MIN_JAVA_VERSION) return []
  const key = await readArchiveKey(java, layout?.check ?? [])
  // One options file per user: it contains user-specific paths, and each blueprint has its own
  // user.
  const file = join(home, `${key}-${basename(work)}.options`)
  const archive = join(work, `${key}.jsa`)
  const archiveOptions = `-XX:SharedArchiveFile="${escapePath(archive)}"\n${DISABLE_CDS_LOG}\n`
  const currentOptions = await readFile(file, 'utf8').catch(() => '')
  const hasArchive = currentOptions === archiveOptions && (await isNonEmptyFile(archive))
  if (!hasArchive && !inProgress.has(file)) {
    inProgress.add(file)
    const listPattern = join(work, `${key}-%p${LIST_SUFFIX}`)
    await writeOptions(file, `-XX:DumpLoadedClassList="${escapePath(listPattern)}"\n`)
    void makeArchive(shared, key, archive)
      .then((isDone) => writeOptions(file, isDone ? archiveOptions : ''))
      // Without the archive the program just starts more slowly.
      .catch(() => undefined)
      .finally(() => inProgress.delete(file))
  }
  return [`@${file}`]
}

/** Options files whose archives are being built. */
const inProgress = new Set<string>()

/** Returns a key for a Java installation and an object layout. It changes with every update. */
async function readArchiveKey({ path }: Java, layout: readonly string[]): Promise<string> {
  const modules = join(dirname(dirname(path)), 'lib/modules')
  const { size, mtimeMs } = await stat(modules).catch(() => stat(path))
  return createHash('sha256')
    .update([path, size, mtimeMs, ...layout].join(' '))
    .digest('hex')
    .slice(0, 12)
}

async function makeArchive(shared: SharedClasses, key: string, archive: string): Promise<boolean> {
  const { jar, work, user, layout } = shared
  const list = await waitForClassList(work, key)
  if (list === undefined) return false
  const args = [
    '-Xshare:dump',
    `-XX:SharedClassListFile=${list}`,
    `-XX:SharedArchiveFile=${archive}`,
    // Only G1 also archives heap objects, which every collector can then use. The other options
    // keep the load low.
    '-XX:+UseG1GC',
    '-XX:ParallelGCThreads=1',
    '-XX:TieredStopAtLevel=1',
    '-Xmx512m',
    ...(layout?.dump ?? []),
    '-jar',
    jar,
  ]
  const check = ['-Xshare:on', `-XX:SharedArchiveFile=${archive}`, ...(layout?.check ?? [])]
  const isDone = await archiveBuilds.run(
    async () =>
      (await runJava(shared, args)) &&
      runJava(shared, [...SMALL_HEAP, ...check, '-cp', jar, '-version']),
  )
  const lists = await findClassLists(work, key)
  await Promise.all(lists.map((name) => rm(join(work, name), { force: true })))
  if (isDone !== true) return false
  await syncArchive(archive, user)
  return true
}

/** Runs the program's Java at low priority, and reports whether it succeeded. */
async function runJava({ java, work, user }: SharedClasses, args: readonly string[]) {
  const signal = AbortSignal.timeout(ARCHIVE_TIMEOUT_MS)
  const run = await commandAs(user, { command: java.path, args, cwd: work })
  const child = spawn(run.command, run.args, { ...run.options, stdio: 'ignore', signal })
  child.on('spawn', () => lowerPriority(child.pid ?? 0))
  // A stopping node does not wait for the archive. It is built again after the next start.
  const kill = () => child.kill('SIGKILL')
  child.unref()
  process.on('exit', kill)
  const [code] = await once(child, 'exit').finally(() => process.off('exit', kill))
  return code === 0
}

/** Syncs the archive, which Java does not do. */
async function syncArchive(archive: string, user: User | undefined): Promise<void> {
  if (user?.isInNamespace) {
    await runAs(user, { command: '/bin/sync', args: [archive] })
    return
  }
  // The program owns the directory, and could put a symbolic link or a pipe at this path.
  await using handle = await open(archive, flags.O_RDONLY | flags.O_NOFOLLOW | flags.O_NONBLOCK)
  await handle.sync()
}

function lowerPriority(pid: number): void {
  try {
    setPriority(pid, constants.priority.PRIORITY_LOW)
  } catch {
    // Without CAP_SYS_NICE, even root cannot change the priority of another user's process.
  }
}

/**
 * Waits until a program has finished starting, and returns the path of its class list. Returns
 * undefined after an hour.
 */
async function waitForClassList(work: string, key: string): Promise<string | undefined> {
  for (let i = 0; i < POLLS_MAX; i++) {
    await sleep(POLL_INTERVAL_MS, undefined, { ref: false })
    for (const name of await findClassLists(work, key)) {
      const path = join(work, name)
      const { size, mtimeMs } = await stat(path)
      const isQuiet = Date.now() - mtimeMs > QUIET_MS
      if (size > 0 && isQuiet && isWriterRunning(name)) return path
    }
  }
  return undefined
}

async function findClassLists(work: string, key: string): Promise<string[]> {
  const names = await readdir(work)
  return names.filter((name) => name.startsWith(`${key}-pid`) && name.endsWith(LIST_SUFFIX))
}

/**
 * Reports whether the process that wrote a class list is still running. A program that crashed
 * during startup leaves an incomplete list.
 */
function isWriterRunning(list: string): boolean {
  const pid = Number(/-pid(\d+)/.exec(list)?.[1])
  try {
    // Signal 0 only checks that the process exists.
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

function isNonEmptyFile(path: string): Promise<boolean> {
  return stat(path).then(
    ({ size }) => size > 0,
    () => false,
  )
}

/** Writes a world-readable options file atomically, since programs may start at any moment. */
function writeOptions(file: string, text: string): Promise<void> {
  return writeDurably(file, text, { mode: 0o644 })
}

/** Escapes a path for a quoted value in a JVM options file. */
function escapePath(path: string): string {
  return path.replace(/[\\"]/g, '\\$&')
}

/**
 * Oldest Java version that gets class data sharing. It needs options files, and a Java that can
 * archive all classes of a list that it wrote itself.
 */
const MIN_JAVA_VERSION = 17

/** Silences the warning about a mismatched archive, which users cannot act on. */
const DISABLE_CDS_LOG = '-Xlog:cds=off\n-Xlog:cds+dynamic=off'

/** Keeps the check from sizing its heap by the machine's memory. Later options override it. */
const SMALL_HEAP = ['-XX:MaxRAM=1g', '-Xms32m']

const LIST_SUFFIX = '.classes'

const POLL_INTERVAL_MS = 5_000
const POLLS_MAX = 720
/** A program that loads no class for this long has finished starting, even on a busy machine. */
const QUIET_MS = 15_000

/** Timeout for building an archive, which takes seconds of CPU time at low priority. */
const ARCHIVE_TIMEOUT_MS = 10 * 60_000

/** Allows one archive build at a time, since each takes a core and about 300 MB of memory. */
const archiveBuilds = new Semaphore(1, 1_000)
