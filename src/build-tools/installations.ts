/** Finds Maven and Gradle on this machine, without starting them. */
import { globSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'

export type Variables = Readonly<Record<string, string | undefined>>

type Tool = {
  /** The tool's name in version managers. */
  readonly name: string
  readonly program: string
  readonly homeVariables: readonly string[]
  /** Globs, of which each installation has one. */
  readonly files: readonly string[]
  /** The directory into which its wrapper downloads. */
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

/** The home directory of the installation that the user most likely runs. */
export function installationOf(tool: Tool, env: Variables): string | undefined {
  for (const directory of candidatesFor(tool, env)) {
    // Homebrew has the installation in `libexec`, Nix in `maven`, and mvnd in `mvn`.
    const homes = ['', 'libexec', tool.name, tool.program].map((below) => join(directory, below))
    const found = homes.find((cwd) => globSync([...tool.files], { cwd }).length > 0)
    if (found !== undefined) return found
  }
  return undefined
}

/** Java on Windows ignores `HOME`, which Git Bash sets. */
export function homeOf(env: Variables): string {
  return env[process.platform === 'win32' ? 'USERPROFILE' : 'HOME'] || homedir()
}

function* candidatesFor(tool: Tool, env: Variables): Generator<string> {
  yield* tool.homeVariables.flatMap((name) => env[name] || [])
  yield* homesOnPath(tool.program, env)
  if (tool === MAVEN) yield* homesOnPath('mvnd', env)
  // Version managers put shims on the PATH, or change it in interactive shells only.
  const home = homeOf(env)
  yield join(env['SDKMAN_DIR'] || join(home, '.sdkman'), 'candidates', tool.name, 'current')
  const asdf = env['ASDF_DATA_DIR'] || join(home, '.asdf')
  const mise = env['MISE_DATA_DIR'] || join(home, '.local', 'share', 'mise')
  for (const manager of [asdf, mise]) yield* homesBelow(join(manager, 'installs', tool.name))
  yield* homesBelow(join(tool.userHome(env), 'wrapper', 'dists'))
}

/** Above the program's `bin`, and above that of the program which it starts, if it is a script. */
function homesOnPath(name: string, env: Variables): readonly string[] {
  const program = (env['PATH'] ?? env['Path'] ?? '')
    .split(delimiter)
    .flatMap((directory) => ['', '.cmd', '.bat'].map((ending) => join(directory, name + ending)))
    .find((path) => sizeOf(path) !== undefined)
  if (program === undefined) return []
  const started = new RegExp(`"(/[^"\\n]+)/bin/${name}"|\\s(/\\S+)/bin/${name}\\s`, 'g')
  const named = [...scriptIn(program).matchAll(started)].flatMap((it) => it[1] ?? it[2] ?? [])
  return [dirname(dirname(realpathSync(program))), ...named]
}

/** A wrapper has a few lines; a shim may be a large binary. */
const SCRIPT_BYTES_MAX = 16 * 1_024

export function scriptIn(program: string): string {
  try {
    return (sizeOf(program) ?? Infinity) <= SCRIPT_BYTES_MAX ? readFileSync(program, 'utf8') : ''
  } catch {
    return ''
  }
}

/** Undefined for what is no readable file. */
function sizeOf(path: string): number | undefined {
  try {
    const stats = statSync(path)
    return stats.isFile() ? stats.size : undefined
  } catch {
    return undefined
  }
}

/** The installations in a directory of versions, the newest first. */
function homesBelow(directory: string): readonly string[] {
  return globSync(['*/lib', '*/*/lib', '*/*/*/lib'], { cwd: directory })
    .map((lib) => join(directory, dirname(lib)))
    .sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
}
