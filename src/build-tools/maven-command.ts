/** Determines the settings that a Maven command line would use. */
import { existsSync, statSync } from 'node:fs'
import { userInfo } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { err, ok, type Result } from '../base/result.ts'
import { type Failure, refused } from '../client/failure.ts'
import { homeOf, readScript, type Variables } from './installations.ts'
import {
  applyRcFiles,
  findDirectoryWith,
  findLauncher,
  type Launcher,
  readJvmOptions,
  readProjectFlags,
} from './maven-launcher.ts'
import {
  GLOBAL_SETTINGS,
  type MavenOption,
  optionValues,
  POM_FILE,
  parseDefinitions,
  splitWords,
  USER_SETTINGS,
  withoutOption,
} from './maven-options.ts'
import { type MavenSettings, NO_SETTINGS, readSettingsFile } from './maven-settings.ts'
import { type BuildCommand, writeSecret } from './run-build.ts'

export type MavenCommand = {
  /** True if the program is Maven itself. Otherwise it may be a script that starts Maven. */
  readonly isMaven: boolean
  /**
   * The Maven launcher. For a script, this is the first Maven that it mentions, or `mvn` by
   * default.
   */
  readonly launcher: Launcher
  /** The arguments from all sources, in the order in which Maven searches them for an option. */
  readonly flags: readonly string[]
  /** Properties from `-D` and the JVM, plus environment variables as `env.<name>`. */
  readonly properties: ReadonlyMap<string, string | undefined>
  /** Path of the project's POM, which may not exist. */
  readonly pomFile: string
  readonly userSettings: MavenSettings
  readonly globalSettings: MavenSettings
}

const FIX_SETTINGS_ADVICE =
  'The build was not started. Fix the file, or specify another settings file with -s.'

export function isMavenProgram(program: string): boolean {
  return /^mvnw?d?(?:\.cmd)?$/i.test(basename(program))
}

export async function readMavenCommand(
  { words, env: shellEnv }: BuildCommand,
  cwd: string,
): Promise<Result<MavenCommand, Failure>> {
  const [program = '', ...rest] = words
  const isMaven = isMavenProgram(program)
  const args = isMaven ? rest : []
  const afterRc = await applyRcFiles(shellEnv, cwd)
  if (!afterRc.ok) return afterRc
  const env = afterRc.value
  const mavenProgram = isMaven ? program : findMavenInScript(words, cwd)
  const launcher = await findLauncher(mavenProgram, env, cwd)
  const mayReadEnvFlags = launcher.isModern || !isMaven
  const envFlags = mayReadEnvFlags ? splitWords(env['MAVEN_ARGS']) : []
  const overridableFiles = settingsFileArguments(splitWords(shellEnv['MAVEN_ARGS']))
  if (settingsFileArguments(envFlags).some((file) => !overridableFiles.includes(file))) {
    const message =
      'MAVEN_ARGS in a mavenrc file specifies a settings file, which this command cannot override'
    return err(refused(message, 'Set MAVEN_ARGS in your shell instead of in the mavenrc file.'))
  }
  const pomFile = findPomFile([...envFlags, ...args], cwd)
  const topDirectory = dirname(pomFile)
  const root = env['MAVEN_BASEDIR'] || findDirectoryWith('.mvn', topDirectory) || topDirectory
  const configFlags = await readProjectFlags(root, launcher)
  const definedProperties = parseDefinitions([
    ...(await readJvmOptions(root, env)),
    ...configFlags,
    ...envFlags,
    ...args,
  ])
  const home = definedProperties.get('user.home') ?? accountHome(env)
  const properties = new Map([
    ...Object.entries(env).map(([name, value]) => [`env.${name}`, value] as const),
    ['user.home', home],
    ['session.topDirectory', topDirectory],
    ['session.rootDirectory', root],
    ['maven.multiModuleProjectDirectory', root],
    ...definedProperties,
  ])
  const command = { isMaven, flags: [...envFlags, ...args, ...configFlags], properties, pomFile }
  const user = await readSettingsFor(command, USER_SETTINGS, join(home, '.m2'), cwd)
  if (!user.ok) return err({ ...user.error, next: FIX_SETTINGS_ADVICE })
  const conf = launcher.home && join(launcher.home, 'conf')
  const global = await readSettingsFor(command, GLOBAL_SETTINGS, conf, cwd)
  if (!global.ok) return err({ ...global.error, next: FIX_SETTINGS_ADVICE })
  return ok({ ...command, launcher, userSettings: user.value, globalSettings: global.value })
}

/**
 * Returns a build command that uses a modified copy of its settings. For a script, the global
 * settings are modified and passed in `MAVEN_ARGS`, since the script may specify its own user
 * settings.
 */
export async function withChangedSettings(
  { words, env }: BuildCommand,
  { isMaven, userSettings, globalSettings }: MavenCommand,
  change: (settings: string) => string,
  { directory, cwd }: { readonly directory: string; readonly cwd: string },
): Promise<Result<BuildCommand, Failure>> {
  const option = isMaven ? USER_SETTINGS : GLOBAL_SETTINGS
  const conflict = isMaven ? undefined : checkScript(words, cwd, [option])
  if (conflict !== undefined) return err(conflict)
  const copy = join(directory, 'settings.xml')
  const original = isMaven ? userSettings : globalSettings
  await writeSecret(copy, change(original.text))
  const otherEnvFlags = withoutOption(splitWords(env['MAVEN_ARGS']), option)
  const [program = '', ...args] = words
  const settingsArgs = [option.short, copy]
  if (!isMaven) {
    return ok({ words, env: { ...env, MAVEN_ARGS: [...settingsArgs, ...otherEnvFlags].join(' ') } })
  }
  return ok({
    words: [program, ...settingsArgs, ...withoutOption(args, option)],
    env: { ...env, MAVEN_ARGS: otherEnvFlags.join(' ') },
  })
}

/**
 * Rejects a script that passes one of `options` to Maven, because `MAVEN_ARGS` would override it.
 */
export function checkScript(
  words: readonly string[],
  cwd: string,
  options: readonly MavenOption[],
): Failure | undefined {
  const calls = readScriptText(words, cwd).match(/\bmvnw?\s[^\n;|&]*/g) ?? []
  const args = calls.flatMap((call) => splitWords(call))
  const option = options.find((each) => optionValues(args, each).length > 0)
  if (option === undefined) return undefined
  return refused(
    `your build script passes a settings file to Maven with ${option.short}, but this command would override the file`,
    `Move ${option.short} from the script into the variable MAVEN_ARGS, or run Maven without the script.`,
  )
}

function findMavenInScript(words: readonly string[], cwd: string): string {
  return splitWords(readScriptText(words, cwd)).find(isMavenProgram) ?? 'mvn'
}

/**
 * Returns the command line plus the text of its script, as in `./release.sh` or `sh release.sh`.
 * Comment lines and line continuations become spaces.
 */
function readScriptText(words: readonly string[], cwd: string): string {
  const files = words.slice(0, 2).map((word) => resolve(cwd, word))
  const text = [words.join(' '), ...files.map(readScript)].join('\n')
  return text.replace(/^\s*#.*|\\\r?\n/gm, ' ')
}

function settingsFileArguments(args: readonly string[]): readonly string[] {
  return [...optionValues(args, USER_SETTINGS), ...optionValues(args, GLOBAL_SETTINGS)]
}

function findPomFile(args: readonly string[], cwd: string): string {
  return resolvePomFile(resolve(cwd, optionValues(args, POM_FILE)[0] ?? '.'))
}

/** Resolves a directory to its `pom.xml`. Maven accepts a directory wherever it expects a POM. */
export function resolvePomFile(path: string): string {
  return existsSync(path) && statSync(path).isDirectory() ? join(path, 'pom.xml') : path
}

/**
 * Returns Java's `user.home`, which comes from the account, not from `HOME`. The two differ in many
 * CI containers.
 */
function accountHome(env: Variables): string {
  try {
    return userInfo().homedir
  } catch {
    return homeOf(env)
  }
}

/**
 * Reads the settings file given by `option`. Falls back to the file in the default directory, if
 * any.
 */
async function readSettingsFor(
  { flags, properties }: Pick<MavenCommand, 'flags' | 'properties'>,
  option: MavenOption,
  defaultDirectory: string | undefined,
  cwd: string,
): Promise<Result<MavenSettings, Failure>> {
  const [specifiedPath] = optionValues(flags, option)
  if (specifiedPath === undefined) {
    const file = defaultDirectory && resolve(cwd, defaultDirectory, 'settings.xml')
    if (!file || !existsSync(file)) return ok(NO_SETTINGS)
    return readSettingsFile(file)
  }
  const path = specifiedPath.replace(
    /\$\{([^}]+)\}/g,
    (whole, name) => properties.get(name) ?? whole,
  )
  if (path.includes('${')) {
    return err(refused(`${option.long} ${path} refers to an undefined property`))
  }
  return readSettingsFile(resolve(cwd, path))
}
