import { chmod, realpath } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { err, ok, type Result } from '../../base/result.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import { errorMessage } from '../../base/text.ts'
import { extractAll, extractNested, linkClassPath, linkJar } from './extraction.disk.ts'
import { inspectJar } from './jar.disk.ts'
import { findJavas, type Java } from './javas.process.ts'
import { jvmOptions, ownOptions, sharesClassesItself } from './jvm-options.ts'
import { LISTENING, shutdownVariables } from './listening.ts'
import type { HostedModule } from './module-host.driver.ts'
import type { ClassPath, JarRefusal, Program } from './program.ts'
import { shareClasses } from './shared-classes.process.ts'
import {
  type InstanceIdentity,
  makePrivateDirectory,
  makeWorkingDirectory,
} from './working-directory.disk.ts'

export type LaunchOptions = {
  readonly jar: string
  readonly digest: string
  /** The slice's name, if that is not its artifactId. */
  readonly name?: string | undefined
  /** From SIGTERM to SIGKILL, if the blueprint sets it. */
  readonly stopTimeoutMs?: number | undefined
  /** For a thin jar. */
  readonly classPath?: ClassPath | undefined
  /** The directory for unpacked jars, with a folder for each digest. */
  readonly directory: string
  /** The program's data directory, if it has one. */
  readonly data: string | undefined
  readonly memoryBytes: number
  /** Exactly this version of Java; undefined: the newest. */
  readonly java: number | undefined
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** The texts of the files in its working directory, where it may have options for Java. */
  readonly files?: Readonly<Record<string, string>> | undefined
  /** Without one, all processes of the jar share a working directory. */
  readonly instance?: InstanceIdentity | undefined
  readonly config: Readonly<Record<string, unknown>>
  readonly platform: { readonly url: string; readonly token: string }
  /** The user that runs it; undefined for the node's own user. */
  readonly user?: { readonly uid: number; readonly gid: number } | undefined
}

export type PreparedLaunch = {
  readonly command: string
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly cwd: string
}

/** Prepares a jar on this machine, and returns how to start it. */
export async function prepareLaunch(
  options: LaunchOptions,
): Promise<Result<PreparedLaunch, JarRefusal>> {
  const { jar, digest, directory, data, env, platform, user, instance, classPath } = options
  const isThin = classPath !== undefined
  const program = await inspections.of(`${jar} ${isThin}`, () => inspectJar(jar, { isThin }))
  if (!program.ok) return program
  const home = join(directory, isThin ? `${digest}-${classPath.fingerprint}` : digest)
  const work = await makePrivateDirectory(join(home, `work-${user?.uid ?? 'node'}`), user)
  await chmod(home, 0o755)
  const cwd = data ?? (instance ? await makeWorkingDirectory(home, instance, user) : work)
  const paths: LaunchPaths = { files: join(home, 'files'), home, work, cwd }
  const start = await startOf(program.value, options, paths)
  if (!start.ok) return start
  return ok({
    command: start.value.command,
    args: start.value.args,
    env: {
      PATH: '/usr/local/bin:/usr/bin:/bin',
      LANG: 'C.UTF-8',
      HOME: cwd,
      ...LISTENING,
      ...(options.stopTimeoutMs && shutdownVariables(options.stopTimeoutMs)),
      AETHER_URL: platform.url,
      AETHER_TOKEN: platform.token,
      ...(data && { DATA_DIR: data }),
      ...start.value.env,
      ...env,
    },
    cwd,
  })
}

/** The instances of a slice are prepared at the same time. */
const inspections = new SingleFlight<Result<Program, JarRefusal>>()

type LaunchPaths = {
  /** The contents of the jar. */
  readonly files: string
  readonly home: string
  /** For compiled code and class data, which the instances of one user share. */
  readonly work: string
  readonly cwd: string
}

type Start = Pick<PreparedLaunch, 'command' | 'args' | 'env'>

async function startOf(
  program: Program,
  options: LaunchOptions,
  paths: LaunchPaths,
): Promise<Result<Start, JarRefusal>> {
  try {
    return program.kind === 'java'
      ? await startJava(program, options, paths)
      : await startModule(program, options, paths)
  } catch (cause) {
    return err({ detail: `its jar cannot be unpacked: ${errorMessage(cause)}` })
  }
}

async function startJava(
  program: JavaProgram,
  options: LaunchOptions,
  paths: LaunchPaths,
): Promise<Result<Start, JarRefusal>> {
  const { memoryBytes, env, args, user } = options
  const { javaLeast, usesPlay, sliceClass } = program
  const { home, work } = paths
  const javas = await findJavas(process.env, user !== undefined)
  const java = chooseJava(javas, javaLeast, options.java)
  if (java === undefined) return err({ detail: describeMissing(javas, javaLeast, options.java) })
  const jar = await jarToRun(program, options, paths)
  const own = ownOptions(env, java.version, new Map(Object.entries(options.files ?? {})))
  const hasPidFile = usesPlay && !own.some((option) => /^-D(play\.server\.)?pidfile\./.test(option))
  const ours = [...jvmOptions(memoryBytes, java.version, own), ...(hasPidFile ? NO_PID_FILE : [])]
  const sharing = sharesClassesItself(own)
    ? []
    : await shareClasses({ java, jar, home, work, user })
  return ok({
    command: java.path,
    args: [...ours, ...sharing, '-jar', jar, ...(sliceClass ? [sliceClass] : []), ...args],
    // glibc gives each core several heaps, and keeps what was freed in each.
    env: { MALLOC_ARENA_MAX: '2' },
  })
}

type JavaProgram = Extract<Program, { kind: 'java' }>

/** Play refuses to start beside the RUNNING_PID that a crash has left. */
const NO_PID_FILE = ['-Dpidfile.path=/dev/null']

async function jarToRun(
  { mainClass, nested, isWar }: JavaProgram,
  { jar, classPath }: LaunchOptions,
  paths: LaunchPaths,
) {
  if (classPath !== undefined) return linkClassPath(jar, mainClass, classPath, paths.files)
  // Unpacking only saves time.
  if (nested !== undefined) return extractNested(jar, nested, paths.files).catch(() => jar)
  if (!isWar) return jar
  // Spring Boot serves the pages of a war only if it is named so. Java resolves symbolic links.
  return linkJar(jar, join(paths.home, 'application.war'))
}

/** The newest Java that can load its classes, or the wanted version; `javas` are sorted. */
function chooseJava(
  javas: readonly Java[],
  least: number,
  wanted: number | undefined,
): Java | undefined {
  return javas.find(({ version }) => version >= least && (wanted ?? version) === version)
}

function describeMissing(
  javas: readonly Java[],
  least: number,
  wanted: number | undefined,
): string {
  if (wanted !== undefined && wanted < least) {
    return `its classes require Java ${least} or newer, but the slice sets java = ${wanted}`
  }
  const needed = wanted === undefined ? `Java ${least} or newer` : `Java ${wanted}`
  const there = javas.map(({ version }) => version).join(', ') || 'none'
  const install = `apt-get install openjdk-${wanted ?? least}-jre-headless`
  return `it needs ${needed}, but this node has ${there}. Install the required version (${install}), or set JAVA_HOME to its directory when starting the node`
}

async function startModule(
  { main, artifact }: Extract<Program, { kind: 'module' }>,
  options: LaunchOptions,
  { files, work, cwd }: LaunchPaths,
): Promise<Result<Start, JarRefusal>> {
  const { jar, digest, config, env, args, memoryBytes } = options
  await extractAll(jar, files)
  const identity = { name: options.name ?? artifact.split(':')[1] ?? '', artifact, digest }
  const hosted: HostedModule = {
    main: join(await realpath(files), main),
    identity,
    configuration: config,
  }
  const own = env['NODE_OPTIONS'] ?? ''
  const mine = await withRealPaths([work, cwd, tmpdir()])
  const readable = [...(await withRealPaths([PROGRAM, files])), ...mine]
  const permissions = [
    '--permission',
    '--allow-net',
    '--allow-worker',
    ...WARNED_OF,
    ...readable.map((path) => `--allow-fs-read=${path}`),
    ...mine.map((path) => `--allow-fs-write=${path}`),
  ]
  // By default V8 uses the memory of the machine.
  const heap = `--max-old-space-size=${Math.floor((memoryBytes * HEAP_PART) / 1_024 ** 2)}`
  return ok({
    command: process.execPath,
    args: [...permissions, ...(/max.old.space/.test(own) ? [] : [heap]), HOST, ...args],
    env: {
      AETHER_SLICE: JSON.stringify(hosted),
      NODE_COMPILE_CACHE: join(work, 'compiled'),
      // glibc would give each thread of V8 a heap, and keep what was freed in each.
      MALLOC_ARENA_MAX: '1',
    },
  })
}

/** Node's permissions compare paths as text, while modules and `process.cwd()` have real paths. */
async function withRealPaths(paths: readonly string[]): Promise<string[]> {
  const real = await Promise.all(paths.map((path) => realpath(path).catch(() => path)))
  return [...new Set([...paths, ...real])]
}

/** The rest is for buffers, and for Node itself. */
const HEAP_PART = 0.7

const HOST = fileURLToPath(
  new URL(`../launch/module-host.driver${extname(import.meta.url)}`, import.meta.url),
)
/**
 * Warnings that Node prints at each start: that the flags are new, and that workers have the rights
 * of their process.
 */
const WARNED_OF = ['PERM0006', 'ExperimentalWarning'].map((name) => `--disable-warning=${name}`)

/** Where the host and its packages are: above `src/platform/launch` or `dist/launch`. */
const PROGRAM = join(HOST, extname(HOST) === '.ts' ? '../../../..' : '../../..')
