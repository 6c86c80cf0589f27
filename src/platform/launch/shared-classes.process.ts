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
import type { Java } from './javas.process.ts'

export type SharedClasses = {
  readonly java: Java
  /** The jar that is run. */
  readonly jar: string
  /** A directory that only the node changes. */
  readonly home: string
  /** A directory of the user that runs the program. */
  readonly work: string
  readonly user?: { readonly uid: number; readonly gid: number } | undefined
}

/**
 * Returns the option for shared class data, with which Java starts faster. The first start records
 * the loaded classes; from that list another Java makes an archive in the background, without
 * running the program. The option names a file of options, so a restart finds the archive as soon
 * as there is one. Java ignores an archive that is not its own, as after an update; then the next
 * preparation has a new one made.
 */
export function shareClasses(shared: SharedClasses): Promise<readonly string[]> {
  // No instance may get the option while the file is still being written for another one.
  return preparations.of(`${shared.work} ${shared.java.path}`, () => prepare(shared))
}

const preparations = new SingleFlight<readonly string[]>()

async function prepare(shared: SharedClasses): Promise<readonly string[]> {
  const { java, home, work } = shared
  if (java.version < JAVA_LEAST) return []
  const key = await identityOf(java)
  // The paths in it are those of one user, and each blueprint has another.
  const file = join(home, `${key}-${basename(work)}.options`)
  const archive = join(work, `${key}.jsa`)
  const use = `-XX:SharedArchiveFile="${quote(archive)}"\n${QUIET}\n`
  const isMade = (await readFile(file, 'utf8').catch(() => '')) === use && (await isThere(archive))
  if (!isMade && !underWay.has(file)) {
    underWay.add(file)
    await write(file, `-XX:DumpLoadedClassList="${quote(join(work, `${key}-%p${LIST}`))}"\n`)
    void makeArchive(shared, key, archive)
      .then((isDone) => (isDone ? write(file, use) : undefined))
      // Without the archive the program just starts more slowly.
      .catch(() => undefined)
      .finally(() => underWay.delete(file))
  }
  return [`@${file}`]
}

/** Files of options whose archives are being made. */
const underWay = new Set<string>()

/** Changes with each update of Java. */
async function identityOf({ path }: Java): Promise<string> {
  const modules = join(dirname(dirname(path)), 'lib/modules')
  const { size, mtimeMs } = await stat(modules).catch(() => stat(path))
  return createHash('sha256').update(`${path} ${size} ${mtimeMs}`).digest('hex').slice(0, 12)
}

async function makeArchive(
  { java, jar, work, user }: SharedClasses,
  key: string,
  archive: string,
): Promise<boolean> {
  const list = await completeList(work, key)
  if (list === undefined) return false
  const args = [
    '-Xshare:dump',
    `-XX:SharedClassListFile=${list}`,
    `-XX:SharedArchiveFile=${archive}`,
    // Only with G1 the archive also contains objects, which every collector can use. The other
    // options keep the load low.
    '-XX:+UseG1GC',
    '-XX:ParallelGCThreads=1',
    '-XX:TieredStopAtLevel=1',
    '-Xmx512m',
    '-jar',
    jar,
  ]
  const isDone = await turns.take(async () => {
    const signal = AbortSignal.timeout(ARCHIVE_MS)
    const child = spawn(java.path, args, { cwd: work, env: {}, stdio: 'ignore', signal, ...user })
    child.on('spawn', () => setPriority(child.pid ?? 0, constants.priority.PRIORITY_LOW))
    // A stopping node does not wait for the archive. Its next start makes it again.
    const end = () => child.kill('SIGKILL')
    child.unref()
    process.on('exit', end)
    const [code] = await once(child, 'exit').finally(() => process.off('exit', end))
    return code === 0
  })
  await Promise.all((await listsIn(work, key)).map((name) => rm(join(work, name), { force: true })))
  if (isDone !== true) return false
  // Java does not sync the archive. The directory is the program's, which could leave a pipe there.
  await using made = await open(archive, flags.O_RDONLY | flags.O_NOFOLLOW | flags.O_NONBLOCK)
  await made.sync()
  return true
}

/**
 * The class list of a program that has started completely; undefined when there is none within an
 * hour.
 */
async function completeList(work: string, key: string): Promise<string | undefined> {
  for (let i = 0; i < POLLS_MAX; i++) {
    await sleep(POLL_INTERVAL_MS, undefined, { ref: false })
    for (const name of await listsIn(work, key)) {
      const path = join(work, name)
      const { size, mtimeMs } = await stat(path)
      if (size > 0 && Date.now() - mtimeMs > QUIET_MS && isRunning(name)) return path
    }
  }
  return undefined
}

async function listsIn(work: string, key: string): Promise<string[]> {
  const names = await readdir(work)
  return names.filter((name) => name.startsWith(`${key}-pid`) && name.endsWith(LIST))
}

/** A program that crashed at its start has an incomplete list. */
function isRunning(list: string): boolean {
  try {
    return process.kill(Number(/-pid(\d+)/.exec(list)?.[1]), 0)
  } catch {
    return false
  }
}

function isThere(path: string): Promise<boolean> {
  return stat(path).then(
    ({ size }) => size > 0,
    () => false,
  )
}

/** Replaced atomically, since programs may start at any moment; readable for every user. */
function write(file: string, text: string): Promise<void> {
  return writeDurably(file, text, { mode: 0o644 })
}

/** As files of options want it. */
function quote(path: string): string {
  return path.replace(/[\\"]/g, '\\$&')
}

/**
 * From here on Java makes an archive of all classes from a list that it wrote itself, and takes
 * options from files.
 */
const JAVA_LEAST = 17

/** Users could do nothing about a warning that an archive does not match. */
const QUIET = '-Xlog:cds=off\n-Xlog:cds+dynamic=off'

const LIST = '.classes'

const POLL_INTERVAL_MS = 5_000
const POLLS_MAX = 720
/** A program that has loaded nothing new for so long has started, also on a busy machine. */
const QUIET_MS = 15_000

/** Writing the archive takes some seconds of processor time, and longer on a busy machine. */
const ARCHIVE_MS = 10 * 60_000

/** One at a time takes a core and some 300 MB of memory. */
const turns = new Semaphore(1, 1_000)
