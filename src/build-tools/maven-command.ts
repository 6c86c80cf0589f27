/** Finds the settings that a command line of Maven would use, or says why it cannot. */
import { existsSync, statSync } from 'node:fs'
import { userInfo } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { err, ok, type Result } from '../base/result.ts'
import { type Failure, refused } from '../client/failure.ts'
import { homeOf, scriptIn, type Variables } from './installations.ts'
import {
  afterRcFiles,
  directoryWith,
  jvmOptions,
  type Launcher,
  launcherOf,
  projectFlags,
} from './maven-launcher.ts'
import {
  definedIn,
  GLOBAL_SETTINGS,
  type MavenOption,
  POM_FILE,
  USER_SETTINGS,
  valuesOf,
  withoutOption,
  wordsIn,
} from './maven-options.ts'
import { type MavenSettings, NO_SETTINGS, readSettingsFile } from './maven-settings.ts'
import { type BuildCommand, writeSecret } from './run-build.ts'

export type MavenCommand = {
  /** Otherwise it may be a script that starts Maven. */
  readonly isMaven: boolean
  /** For a script, that of the first Maven which its text names, or else of `mvn`. */
  readonly launcher: Launcher
  /** The arguments from all sources, in the order in which Maven looks for an option. */
  readonly flags: readonly string[]
  /** Those of `-D` and the JVM, and the environment as `env.<name>`. */
  readonly properties: ReadonlyMap<string, string | undefined>
  /** It may not exist. */
  readonly pomFile: string
  readonly userSettings: MavenSettings
  readonly globalSettings: MavenSettings
}

const NAME_THE_FILE =
  'The build was not started. Fix the file, or specify another settings file with -s.'

export function isMavenProgram(program: string): boolean {
  return /^mvnw?d?(?:\.cmd)?$/i.test(basename(program))
}

export async function readMavenCommand(
  { words, env: given }: BuildCommand,
  cwd: string,
): Promise<Result<MavenCommand, Failure>> {
  const [program = '', ...rest] = words
  const isMaven = isMavenProgram(program)
  const args = isMaven ? rest : []
  const afterRc = await afterRcFiles(given, cwd)
  if (!afterRc.ok) return afterRc
  const env = afterRc.value
  const launcher = await launcherOf(isMaven ? program : mavenInScript(words, cwd), env, cwd)
  const usualFlags = launcher.isModern || !isMaven ? wordsIn(env['MAVEN_ARGS']) : []
  const replaceable = settingsNamedIn(wordsIn(given['MAVEN_ARGS']))
  if (settingsNamedIn(usualFlags).some((file) => !replaceable.includes(file))) {
    const message =
      'MAVEN_ARGS in a mavenrc file specifies a settings file, which this command cannot override'
    return err(refused(message, 'Set MAVEN_ARGS in your shell instead of in the mavenrc file.'))
  }
  const pomFile = pomFileOf([...usualFlags, ...args], cwd)
  const top = dirname(pomFile)
  const root = env['MAVEN_BASEDIR'] || (directoryWith('.mvn', top) ?? top)
  const ofProject = await projectFlags(root, launcher)
  const defined = definedIn([
    ...(await jvmOptions(root, env)),
    ...ofProject,
    ...usualFlags,
    ...args,
  ])
  const home = defined.get('user.home') ?? accountHome(env)
  const properties = new Map([
    ...Object.entries(env).map(([name, value]) => [`env.${name}`, value] as const),
    ['user.home', home],
    ['session.topDirectory', top],
    ['session.rootDirectory', root],
    ['maven.multiModuleProjectDirectory', root],
    ...defined,
  ])
  const command = { isMaven, flags: [...usualFlags, ...args, ...ofProject], properties, pomFile }
  const user = await settingsOf(command, USER_SETTINGS, join(home, '.m2'), cwd)
  if (!user.ok) return err({ ...user.error, next: NAME_THE_FILE })
  const conf = launcher.home && join(launcher.home, 'conf')
  const global = await settingsOf(command, GLOBAL_SETTINGS, conf, cwd)
  if (!global.ok) return err({ ...global.error, next: NAME_THE_FILE })
  return ok({ ...command, launcher, userSettings: user.value, globalSettings: global.value })
}

/**
 * Makes the build use a changed copy of its settings. A script gets changed global settings through
 * `MAVEN_ARGS`, since it may name user settings of its own.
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
  await writeSecret(copy, change((isMaven ? userSettings : globalSettings).text))
  const usual = withoutOption(wordsIn(env['MAVEN_ARGS']), option)
  const [program = '', ...args] = words
  const own = [option.short, copy]
  return ok({
    words: isMaven ? [program, ...own, ...withoutOption(args, option)] : words,
    env: { ...env, MAVEN_ARGS: (isMaven ? usual : [...own, ...usual]).join(' ') },
  })
}

/** Rejects a script that passes Maven one of these options, which `MAVEN_ARGS` would override. */
export function checkScript(
  words: readonly string[],
  cwd: string,
  options: readonly MavenOption[],
): Failure | undefined {
  const calls = scriptTextOf(words, cwd).match(/\bmvnw?\s[^\n;|&]*/g) ?? []
  const args = calls.flatMap((call) => wordsIn(call))
  const option = options.find((each) => valuesOf(args, each).length > 0)
  if (option === undefined) return undefined
  return refused(
    `your build script passes a settings file to Maven with ${option.short}, but this command would override the file`,
    `Move ${option.short} from the script into the variable MAVEN_ARGS, or run Maven without the script.`,
  )
}

function mavenInScript(words: readonly string[], cwd: string): string {
  return wordsIn(scriptTextOf(words, cwd)).find(isMavenProgram) ?? 'mvn'
}

/** Joins the command and the script that it names, as in `./release.sh` or `sh release.sh`. */
function scriptTextOf(words: readonly string[], cwd: string): string {
  const files = words.slice(0, 2).map((word) => resolve(cwd, word))
  return [words.join(' '), ...files.map(scriptIn)].join('\n').replace(/^\s*#.*|\\\r?\n/gm, ' ')
}

function settingsNamedIn(args: readonly string[]): readonly string[] {
  return [...valuesOf(args, USER_SETTINGS), ...valuesOf(args, GLOBAL_SETTINGS)]
}

function pomFileOf(args: readonly string[], cwd: string): string {
  return pomFileAt(resolve(cwd, valuesOf(args, POM_FILE)[0] ?? '.'))
}

/** Maven accepts a directory wherever it expects a POM. */
export function pomFileAt(path: string): string {
  return existsSync(path) && statSync(path).isDirectory() ? join(path, 'pom.xml') : path
}

/** Java takes `user.home` from the account, not from `HOME`. They differ in many CI containers. */
function accountHome(env: Variables): string {
  try {
    return userInfo().homedir
  } catch {
    return homeOf(env)
  }
}

/** Reads the file that the option names, or else the optional file in the default directory. */
async function settingsOf(
  { flags, properties }: Pick<MavenCommand, 'flags' | 'properties'>,
  option: MavenOption,
  defaultDirectory: string | undefined,
  cwd: string,
): Promise<Result<MavenSettings, Failure>> {
  const [named] = valuesOf(flags, option)
  if (named === undefined) {
    const file = defaultDirectory && resolve(cwd, defaultDirectory, 'settings.xml')
    return file && existsSync(file) ? readSettingsFile(file) : ok(NO_SETTINGS)
  }
  const path = named.replace(/\$\{([^}]+)\}/g, (whole, name) => properties.get(name) ?? whole)
  if (path.includes('${'))
    return err(refused(`${option.long} ${path} refers to an undefined property`))
  return readSettingsFile(resolve(cwd, path))
}
