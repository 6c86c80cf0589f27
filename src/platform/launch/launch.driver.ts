import { chmod, realpath } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { javaInstallAdvice } from '../../base/java-advice.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import type { User } from '../isolation/index.ts'
import { extractAll, extractNested, linkClassPath, linkJar } from './extraction.disk.ts'
import { inspectJar } from './jar.disk.ts'
import { findJavas, type Java } from './javas.process.ts'
import {
  configuresClassSharing,
  jvmOptions,
  objectLayoutOf,
  systemProperties,
  userJvmOptions,
} from './jvm-options.ts'
import { dependentVariables, LISTENING, shutdownVariables } from './listening.ts'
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
  /** Slice name, if it differs from the artifactId. */
  readonly name?: string | undefined
  /** Time between SIGTERM and SIGKILL, if the blueprint sets it. */
  readonly stopTimeoutMs?: number | undefined
  /** Dependencies of a thin jar. */
  readonly classPath?: ClassPath | undefined
  /** The directory for unpacked jars, with a folder for each digest. */
  readonly directory: string
  /** The program's data directory, if it has one. */
  readonly data: string | undefined
  /** The program's own temporary directory. If omitted, it uses that of the machine. */
  readonly temporary?: string | undefined
  readonly memoryBytes: number
  /** Exact Java version to use. Undefined selects the newest. */
  readonly java: number | undefined
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** Text files in the working directory, by path. They may contain JVM options. */
  readonly files?: Readonly<Record<string, string>> | undefined
  /**
   * The instance to launch. Without it and without `data`, the jar's processes of one user share a
   * working directory.
   */
  readonly instance?: InstanceIdentity | undefined
  readonly config: Readonly<Record<string, unknown>>
  readonly platform: { readonly url: string; readonly token: string }
  /** User to run the program as. Defaults to the node's user. */
  readonly user?: User | undefined
}

export type PreparedLaunch = {
  readonly command: string
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly cwd: string
  /** The directories that the program's user has to own. */
  readonly directories: readonly string[]
}

/** Prepares a jar on this machine, and returns the command that starts it. */
export async function prepareLaunch(
  options: LaunchOptions,
): Promise<Result<PreparedLaunch, JarRefusal>> {
  const { jar, digest, directory, data, env, platform, user, instance, classPath } = options
  const isThin = classPath !== undefined
  const program = await inspectJar(jar, { isThin })
  if (!program.ok) return program
  const home = join(directory, isThin ? `${digest}-${classPath.fingerprint}` : digest)
  const work = join(home, `work-${user?.uid ?? 'node'}`)
  await makePrivateDirectory(work, user, { isReadByNode: true })
  await chmod(home, 0o755)
  const cwd = data ?? (instance ? await makeWorkingDirectory(home, instance, user) : work)
  const paths: LaunchPaths = { files: join(home, 'files'), home, work, cwd }
  const start = await prepareCommand(program.value, options, paths)
  if (!start.ok) return start
  return ok({
    command: start.value.command,
    args: start.value.args,
    env: {
      PATH: '/usr/local/bin:/usr/bin:/bin',
      LANG: 'C.UTF-8',
      HOME: cwd,
      ...(options.temporary && { TMPDIR: options.temporary }),
      ...LISTENING,
      ...dependentVariables(env, options.args),
      ...(options.stopTimeoutMs && shutdownVariables(options.stopTimeoutMs)),
      AETHER_URL: platform.url,
      AETHER_TOKEN: platform.token,
      ...(data && { DATA_DIR: data }),
      ...start.value.env,
      ...env,
    },
    cwd,
    directories: [work, cwd, ...(options.temporary ? [options.temporary] : [])],
  })
}

type LaunchPaths = {
  /** Directory for the extracted jar. */
  readonly files: string
  /** The jar's own directory, which contains `files` and `work`. */
  readonly home: string
  /** Directory for compiled code and class data, shared by the instances of one user. */
  readonly work: string
  readonly cwd: string
}

type StartCommand = Pick<PreparedLaunch, 'command' | 'args' | 'env'>

async function prepareCommand(
  program: Program,
  options: LaunchOptions,
  paths: LaunchPaths,
): Promise<Result<StartCommand, JarRefusal>> {
  try {
    return program.kind === 'java'
      ? await prepareJavaCommand(program, options, paths)
      : await prepareModuleCommand(program, options, paths)
  } catch (cause) {
    return err({ detail: `its jar cannot be unpacked: ${errorMessage(cause)}` })
  }
}

async function prepareJavaCommand(
  program: JavaProgram,
  options: LaunchOptions,
  paths: LaunchPaths,
): Promise<Result<StartCommand, JarRefusal>> {
  const { memoryBytes, env, args, user } = options
  const { javaLeast, usesPlay, sliceClass } = program
  const { home, work } = paths
  const javas = await findJavas(process.env, user !== undefined)
  const java = chooseJava(javas, javaLeast, options.java)
  if (java === undefined) {
    return err({ detail: describeMissingJava(javas, javaLeast, options.java) })
  }
  const jar = await prepareJarToRun(program, options, paths)
  const files = new Map(Object.entries(options.files ?? {}))
  const userOptions = userJvmOptions(env, java.version, files)
  const configuresPidFile = userOptions.some((option) => PID_FILE_OPTION.test(option))
  const disablesPidFile = usesPlay && !configuresPidFile
  const defaults = [
    ...jvmOptions(memoryBytes, java.version, userOptions),
    ...(disablesPidFile ? NO_PID_FILE : []),
    ...systemProperties(userPropertiesOf(options, paths), userOptions),
  ]
  const layout = objectLayoutOf([...defaults, ...userOptions])
  const sharing = configuresClassSharing(userOptions)
    ? []
    : await shareClasses({ java, jar, home, work, user, layout })
  return ok({
    command: java.path,
    args: [...defaults, ...sharing, '-jar', jar, ...(sliceClass ? [sliceClass] : []), ...args],
    // By default glibc creates several malloc arenas per core, and each retains freed memory.
    env: { MALLOC_ARENA_MAX: '2' },
  })
}

/**
 * Returns the properties that make Java use the instance's directories. Java ignores TMPDIR and
 * HOME, and the OS user of a slice has no name or home in the user database.
 */
function userPropertiesOf({ env, temporary, user }: LaunchOptions, { cwd }: LaunchPaths) {
  return {
    'java.io.tmpdir': env['TMPDIR'] ?? temporary,
    'user.home': env['HOME'] ?? cwd,
    'user.name': env['USER'] ?? (user && 'aether'),
  }
}

type JavaProgram = Extract<Program, { kind: 'java' }>

/** Disables Play's RUNNING_PID file. Play does not start if a crash has left one behind. */
const NO_PID_FILE = ['-Dpidfile.path=/dev/null']
const PID_FILE_OPTION = /^-D(play\.server\.)?pidfile\./

async function prepareJarToRun(
  { mainClass, nested, isWar }: JavaProgram,
  { jar, classPath }: LaunchOptions,
  paths: LaunchPaths,
) {
  if (classPath !== undefined) return linkClassPath(jar, mainClass, classPath, paths.files)
  // Extraction only speeds up the start, so fall back to the original jar.
  if (nested !== undefined) return extractNested(jar, nested, paths.files).catch(() => jar)
  if (!isWar) return jar
  // Spring Boot serves a war's pages only if the file name ends in .war. The link must be a hard
  // link, since Java resolves symbolic links.
  return linkJar(jar, join(paths.home, 'application.war'))
}

/**
 * Returns the newest Java that satisfies `minVersion` and `wanted`. `javas` is sorted newest first.
 */
function chooseJava(
  javas: readonly Java[],
  minVersion: number,
  wanted: number | undefined,
): Java | undefined {
  return javas.find(
    ({ version }) => version >= minVersion && (wanted === undefined || version === wanted),
  )
}

function describeMissingJava(
  javas: readonly Java[],
  minVersion: number,
  wanted: number | undefined,
): string {
  if (wanted !== undefined && wanted < minVersion) {
    return `its classes require Java ${minVersion} or newer, but the slice sets java = ${wanted}`
  }
  const needed = wanted === undefined ? `Java ${minVersion} or newer` : `Java ${wanted}`
  const installed = javas.map(({ version }) => version).join(', ') || 'none'
  const advice = javaInstallAdvice(wanted ?? minVersion, wanted !== undefined)
  return `it needs ${needed}, but this node has ${installed}. ${advice}, or set JAVA_HOME to its directory when starting the node`
}

async function prepareModuleCommand(
  { main, artifact }: Extract<Program, { kind: 'module' }>,
  options: LaunchOptions,
  { files, work, cwd }: LaunchPaths,
): Promise<Result<StartCommand, JarRefusal>> {
  const { jar, digest, config, env, args, memoryBytes } = options
  await extractAll(jar, files)
  const [, artifactId = ''] = artifact.split(':')
  const identity = { name: options.name ?? artifactId, artifact, digest }
  const hosted: HostedModule = {
    main: join(await realpath(files), main),
    identity,
    configuration: config,
  }
  const configuresHeap = /max.old.space/.test(env['NODE_OPTIONS'] ?? '')
  const ownTemporary = options.temporary === undefined ? [] : [options.temporary]
  const writable = await withRealPaths([work, cwd, tmpdir(), ...ownTemporary])
  const readable = [...(await withRealPaths([INSTALL_ROOT, files])), ...writable]
  const permissions = [
    '--permission',
    '--allow-net',
    '--allow-worker',
    ...DISABLED_WARNINGS,
    ...readable.map((path) => `--allow-fs-read=${path}`),
    ...writable.map((path) => `--allow-fs-write=${path}`),
  ]
  // By default V8 sizes its heap from the machine's total memory.
  const heap = `--max-old-space-size=${Math.floor((memoryBytes * HEAP_SHARE) / 1_024 ** 2)}`
  return ok({
    command: process.execPath,
    args: [...permissions, ...(configuresHeap ? [] : [heap]), MODULE_HOST, ...args],
    env: {
      AETHER_SLICE: JSON.stringify(hosted),
      NODE_COMPILE_CACHE: join(work, 'compiled'),
      // By default glibc gives each V8 thread a malloc arena, and each retains freed memory.
      MALLOC_ARENA_MAX: '1',
    },
  })
}

/**
 * Adds the real path of each path. Node's permission model compares paths as text, but modules and
 * `process.cwd()` use real paths.
 */
async function withRealPaths(paths: readonly string[]): Promise<string[]> {
  const real = await Promise.all(paths.map((path) => realpath(path).catch(() => path)))
  return [...new Set([...paths, ...real])]
}

/** Share of the memory limit for the V8 heap. The rest is for buffers and Node itself. */
const HEAP_SHARE = 0.7

const MODULE_HOST = fileURLToPath(
  new URL(`../launch/module-host.driver${extname(import.meta.url)}`, import.meta.url),
)
/**
 * Silences two warnings that Node prints at every start: that the flags are experimental, and that
 * workers have the permissions of their process.
 */
const DISABLED_WARNINGS = ['PERM0006', 'ExperimentalWarning'].map(
  (name) => `--disable-warning=${name}`,
)

/**
 * Aether's installation root, above `src/platform/launch` or `dist/launch`. It contains the module
 * host and its packages.
 */
const INSTALL_ROOT = join(MODULE_HOST, extname(MODULE_HOST) === '.ts' ? '../../../..' : '../../..')
