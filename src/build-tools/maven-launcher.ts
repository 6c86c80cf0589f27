/**
 * Emulates Maven's start script, which adds options from rc files and the project's `.mvn` folder.
 */
import { execFile } from 'node:child_process'
import { existsSync, globSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { err, ok, type Result } from '../base/result.ts'
import { type Failure, refused } from '../client/failure.ts'
import { findInstallation, homeOf, MAVEN, type Variables } from './installations.ts'
import { splitWords } from './maven-options.ts'

export type Launcher = {
  /**
   * Maven's home directory. Undefined if none was found, or if the wrapper has not downloaded it
   * yet.
   */
  readonly home: string | undefined
  /**
   * True for Maven 3.9 or later, which reads `MAVEN_ARGS`, and one argument per line of
   * `maven.config`. Also true if the version is unknown.
   */
  readonly isModern: boolean
  readonly isMaven4: boolean
}

/** Time limit for rc files, which only set a few variables and perhaps search for a JDK. */
const RC_TIMEOUT_MS = 30_000

/** Shell script that sources its arguments, and prints the two variables with a NUL in between. */
const PRINT_VARIABLES =
  'for file do . "$file" >&2 </dev/null; done; printf "%s\\0%s" "$MAVEN_OPTS" "$MAVEN_ARGS"'

/**
 * Sources Maven's rc files, which are shell scripts, and returns `env` with the resulting
 * `MAVEN_OPTS` and `MAVEN_ARGS`.
 */
export async function applyRcFiles(
  env: Variables,
  cwd: string,
): Promise<Result<Variables, Failure>> {
  const candidates = ['/usr/local/etc/mavenrc', '/etc/mavenrc', join(homeOf(env), '.mavenrc')]
  const files = candidates.filter((file) => existsSync(file))
  if (env['MAVEN_SKIP_RC'] || process.platform === 'win32' || files.length === 0) return ok(env)
  try {
    const args = ['-c', PRINT_VARIABLES, 'sh', ...files]
    const options = { env, cwd, timeout: RC_TIMEOUT_MS }
    const { stdout } = await promisify(execFile)('/bin/sh', args, options)
    const [MAVEN_OPTS, MAVEN_ARGS] = stdout.split('\0')
    return ok({ ...env, MAVEN_OPTS, MAVEN_ARGS })
  } catch {
    const message = `${files.join(' or ')} failed to run, so Maven's settings cannot be determined`
    return err(refused(message, 'Fix it, or set MAVEN_SKIP_RC=1.'))
  }
}

/** Finds the nearest directory, from `start` upwards, that contains an entry called `name`. */
export function findDirectoryWith(name: string, start: string): string | undefined {
  if (existsSync(join(start, name))) return start
  return dirname(start) === start ? undefined : findDirectoryWith(name, dirname(start))
}

/**
 * Finds the installation that `program` starts. Maven's start scripts ignore `MAVEN_HOME`, so that
 * variable is only a fallback.
 */
export async function findLauncher(
  program: string,
  env: Variables,
  cwd: string,
): Promise<Launcher> {
  const directory = dirname(resolve(cwd, program))
  if (/^mvnw/i.test(basename(program))) return findWrapperLauncher(directory, env)
  const pathOverride = basename(program) === program ? {} : { PATH: directory }
  const home =
    findInstallation({ ...MAVEN, homeVariables: [] }, { ...env, ...pathOverride }) ??
    findInstallation(MAVEN, env)
  const script = home === undefined ? '' : await readTextOrEmpty(join(home, 'bin', 'mvn'))
  // The version is assumed to be modern unless Maven's own start script shows otherwise.
  const isMavenScript = script.includes('classworlds')
  const isModern = !isMavenScript || script.includes('MAVEN_ARGS')
  const isMaven4 = home !== undefined && globSync('lib/maven-api-*', { cwd: home }).length > 0
  return { home, isModern, isMaven4 }
}

async function findWrapperLauncher(directory: string, env: Variables): Promise<Launcher> {
  const properties = await readTextOrEmpty(
    join(directory, '.mvn', 'wrapper', 'maven-wrapper.properties'),
  )
  const [, name = ''] = /^distributionUrl.*\/([\w.-]+)-bin\./m.exec(properties) ?? []
  const cwd = join(MAVEN.userHome(env), 'wrapper', 'dists')
  const [conf] = name === '' ? [] : globSync(`${name}{,-bin}/{*,*/*}/conf`, { cwd })
  return {
    home: conf && join(cwd, dirname(conf)),
    isModern: !/-3\.[0-8]\./.test(name),
    isMaven4: name.includes('-4.'),
  }
}

/** Reads the arguments in `.mvn/maven.config`. */
export async function readProjectFlags(
  root: string,
  launcher: Launcher,
): Promise<readonly string[]> {
  const lines = await readConfigLines(join(root, '.mvn', 'maven.config'))
  return lines.flatMap((line) => {
    const isOptionWithValue = /^-[\w-]+\s/.test(line)
    const isSingleArgument = launcher.isModern && !isOptionWithValue
    return isSingleArgument ? line : splitWords(line)
  })
}

/** Collects the options for Maven's JVM. Later options override earlier ones. */
export async function readJvmOptions(root: string, env: Variables): Promise<readonly string[]> {
  const projectOptions = await readConfigLines(join(root, '.mvn', 'jvm.config'))
  const before = [env['JAVA_TOOL_OPTIONS'], env['JDK_JAVA_OPTIONS']]
  const after = [env['MAVEN_OPTS'], env['MAVEN_DEBUG_OPTS'], env['_JAVA_OPTIONS']]
  return [...before, ...projectOptions, ...after].flatMap((text) => splitWords(text))
}

/**
 * Variables that pass properties to Maven. All three are needed: scripts and rc files often
 * overwrite `MAVEN_OPTS`, the release plugin may clear `MAVEN_DEBUG_OPTS`, and Maven 3.8 ignores
 * `MAVEN_ARGS`.
 */
const PROPERTY_VARIABLES = ['MAVEN_OPTS', 'MAVEN_DEBUG_OPTS', 'MAVEN_ARGS']

/** Adds `-D` flags that reach every Maven process of a build, but no other JVM. */
export function withMavenProperties(env: Variables, flags: readonly string[]): Variables {
  const added = PROPERTY_VARIABLES.map((name) => {
    const existing = env[name]
    const words = existing ? [existing, ...flags] : flags
    return [name, words.join(' ')]
  })
  return { ...env, ...Object.fromEntries(added) }
}

async function readConfigLines(file: string): Promise<readonly string[]> {
  const lines = (await readTextOrEmpty(file)).split('\n').map((line) => line.trim())
  return lines.filter((line) => line !== '' && !line.startsWith('#'))
}

function readTextOrEmpty(file: string): Promise<string> {
  return readFile(file, 'utf8').catch(() => '')
}
