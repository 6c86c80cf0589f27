/** Finds Maven and Gradle on this machine, without starting them. */
import { globSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'

export type Variables = Readonly<Record<string, string | undefined>>

export type Tool = {
  /** The tool's name in version managers. */
  readonly name: string
  readonly program: string
  readonly homeVariables: readonly string[]
  /** Globs that identify an installation. At least one of them matches in every installation. */
  readonly files: readonly string[]
  /** Returns the directory into which the tool's wrapper downloads distributions. */
  readonly userHome: (env: Variables) => string
}

export const MAVEN: Tool = {
  name: 'maven',
  program: 'mvn',
  homeVariables: ['MAVEN_HOME', 'M2_HOME'],
  files: ['conf/settings.xml', 'lib/maven-*.jar'],
  userHome: (env) => env['MAVEN_USER_HOME'] || join(homeOf(env), '.m2'),
}

export const GRADLE: Tool = {
  name: 'gradle',
  program: 'gradle',
  homeVariables: ['GRADLE_HOME'],
  files: ['lib/gradle-*.jar'],
  userHome: (env) => env['GRADLE_USER_HOME'] || join(homeOf(env), '.gradle'),
}

/** Returns the home directory of the installation that the user most likely runs. */
export function findInstallation(tool: Tool, env: Variables): string | undefined {
  for (const directory of findCandidates(tool, env)) {
    // Homebrew keeps the installation in `libexec`, Nix in `maven`, and mvnd in `mvn`.
    const homes = ['', 'libexec', tool.name, tool.program].map((subdirectory) =>
      join(directory, subdirectory),
    )
    const found = homes.find((cwd) => globSync([...tool.files], { cwd }).length > 0)
    if (found !== undefined) return found
  }
  return undefined
}

/** Returns the user's home directory. On Windows, Java ignores the `HOME` that Git Bash sets. */
export function homeOf(env: Variables): string {
  return env[process.platform === 'win32' ? 'USERPROFILE' : 'HOME'] || homedir()
}

function* findCandidates(tool: Tool, env: Variables): Generator<string> {
  yield* tool.homeVariables.flatMap((name) => env[name] || [])
  yield* findHomesOnPath(tool.program, env)
  if (tool === MAVEN) yield* findHomesOnPath('mvnd', env)
  // Version managers put shims on the PATH, or change the PATH only in interactive shells.
  const home = homeOf(env)
  yield join(env['SDKMAN_DIR'] || join(home, '.sdkman'), 'candidates', tool.name, 'current')
  const asdf = env['ASDF_DATA_DIR'] || join(home, '.asdf')
  const mise = env['MISE_DATA_DIR'] || join(home, '.local', 'share', 'mise')
  for (const manager of [asdf, mise]) yield* findHomesBelow(join(manager, 'installs', tool.name))
  yield* findHomesBelow(join(tool.userHome(env), 'wrapper', 'dists'))
}

/** Returns the path of a program on the PATH. */
export function findOnPath(name: string, env: Variables): string | undefined {
  return findProgram(name, (env['PATH'] ?? env['Path'] ?? '').split(delimiter))
}

/** Returns the first program with this name. Windows cannot start the script without extension. */
export function findProgram(name: string, directories: readonly string[]): string | undefined {
  const extensions =
    process.platform === 'win32' ? ['.cmd', '.bat', '.exe', ''] : ['', '.cmd', '.bat']
  return directories
    .filter((directory) => directory !== '')
    .flatMap((directory) => extensions.map((extension) => join(directory, name + extension)))
    .find((path) => readFileSize(path) !== undefined)
}

/**
 * Returns candidate home directories for a program on the PATH: the parent of its `bin` directory
 * and, if it is a wrapper script, the same for each program that the script starts.
 */
function findHomesOnPath(name: string, env: Variables): readonly string[] {
  const program = findOnPath(name, env)
  if (program === undefined) return []
  // Matches `<home>/bin/<name>` with or without quotes, and captures the home directory.
  const invocation = new RegExp(`"(/[^"\\n]+)/bin/${name}"|\\s(/\\S+)/bin/${name}\\s`, 'g')
  const matches = [...readScript(program).matchAll(invocation)]
  const invokedHomes = matches.flatMap(([, quoted, unquoted]) => quoted ?? unquoted ?? [])
  return [dirname(dirname(realpathSync(program))), ...invokedHomes]
}

/**
 * Size limit for reading a program as a script. Wrappers are short, but a shim may be a large
 * binary.
 */
const SCRIPT_BYTES_MAX = 16 * 1_024

/** Returns the text of a script, or an empty string if the file is unreadable or too large. */
export function readScript(program: string): string {
  try {
    const sizeBytes = readFileSize(program) ?? Infinity
    return sizeBytes <= SCRIPT_BYTES_MAX ? readFileSync(program, 'utf8') : ''
  } catch {
    return ''
  }
}

/** Returns the size of a regular file, or undefined if there is no accessible file at `path`. */
function readFileSize(path: string): number | undefined {
  try {
    const stats = statSync(path)
    return stats.isFile() ? stats.size : undefined
  } catch {
    return undefined
  }
}

/** Returns the installations in a directory of versions, newest first. */
function findHomesBelow(directory: string): readonly string[] {
  return globSync(['*/lib', '*/*/lib', '*/*/*/lib'], { cwd: directory })
    .map((lib) => join(directory, dirname(lib)))
    .sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
}
