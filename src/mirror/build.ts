import { join } from 'node:path'
import { mirrorLines } from '../base/build-settings/maven.ts'
import { ALL_EXTERNAL } from '../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../base/result.ts'
import type { Variables } from '../build-tools/installations.ts'
import { checkScript, type MavenCommand, readMavenCommand } from '../build-tools/maven-command.ts'
import {
  GLOBAL_SETTINGS,
  splitWords,
  USER_SETTINGS,
  withoutOption,
  withoutProperty,
} from '../build-tools/maven-options.ts'
import { withEntry, withServer } from '../build-tools/maven-settings.ts'
import {
  addWrapperToken,
  type BuildCommand,
  createGradleHome,
  isGradleSetting,
  writeSecret,
} from '../build-tools/run-build.ts'
import type { Failure } from '../client/failure.ts'
import { gradleScript } from './gradle-script.ts'
import { prepareSbtEnvironment } from './sbt.ts'
import { downloadsGradleFrom } from './wrappers.ts'

/** The repository through which a build resolves its dependencies while it is recorded. */
export type RecordingTarget = {
  readonly baseUrl: string
  readonly repository: string
  readonly token: string
  readonly realm?: string | undefined
}

export type Command = BuildCommand & {
  /** The Maven command with only its settings and project flags. Undefined for other tools. */
  readonly maven: readonly string[] | undefined
  /** Path of the build's local Maven repository. */
  readonly localRepository: string
}

/** The id of our mirror in Maven's settings. */
export const MIRROR_ID = 'aether-record'

/** Disables Maven's build cache, because a restored module downloads none of its dependencies. */
const SKIP_CACHE = '-Dmaven.build.cache.skipCache=true'

/**
 * Rewrites a build command so that it resolves everything through one repository, starting with
 * empty local caches. Maven and Gradle still use file-based repositories, and the user's settings
 * apply unless they would bypass the server.
 *
 * `directory` receives the generated files, which contain the token. `cwd` is the command's working
 * directory.
 */
export async function redirectBuild(
  words: readonly string[],
  env: Variables,
  target: RecordingTarget,
  directory: string,
  cwd = '.',
): Promise<Result<Command, Failure>> {
  const [program = '', ...args] = words
  const parsed = await readMavenCommand({ words, env }, cwd)
  if (!parsed.ok) return parsed
  const { isMaven } = parsed.value
  const conflict = isMaven ? undefined : checkScript(words, cwd, [USER_SETTINGS, GLOBAL_SETTINGS])
  if (conflict !== undefined) return err(conflict)
  const environmentFlags = withoutOverriddenFlags(splitWords(env['MAVEN_ARGS']))
  const localRepository = join(directory, 'repository')
  const settingsFlags = await writeSettingsCopies(parsed.value, target, directory)
  const mavenFlags = [...settingsFlags, SKIP_CACHE, `-Dmaven.repo.local=${localRepository}`]
  const url = `${target.baseUrl}/repository/${target.repository}`
  const script = gradleScript(url, target.token)
  const gradleVariables = await createGradleHome(directory, env, script, isGradleSetting)
  if (await downloadsGradleFrom(target.baseUrl, program, cwd)) {
    await addWrapperToken(directory, target.token)
  }
  return ok({
    words: isMaven ? [program, ...mavenFlags, ...withoutOverriddenFlags(args)] : words,
    maven: isMaven
      ? [program, ...mavenFlags, ...projectFlags(withoutOverriddenFlags(args))]
      : undefined,
    localRepository,
    env: {
      ...env,
      ...(await prepareSbtEnvironment(env, { ...target, id: MIRROR_ID }, directory)),
      ...gradleVariables,
      // Maven 3.9 and later read this variable, which covers a Maven that is started by a script.
      MAVEN_ARGS: (isMaven ? environmentFlags : [...mavenFlags, ...environmentFlags]).join(' '),
    },
  })
}

/**
 * Writes copies of the Maven settings in which our mirror replaces all others. Returns the flags
 * that select those copies.
 */
async function writeSettingsCopies(
  { userSettings, globalSettings }: MavenCommand,
  { baseUrl, repository, token }: RecordingTarget,
  directory: string,
): Promise<readonly string[]> {
  const userCopy = join(directory, 'settings.xml')
  const globalCopy = join(directory, 'global.xml')
  // `*` would replace `file:` repositories too.
  const mirror = mirrorLines({ id: MIRROR_ID, baseUrl }, ALL_EXTERNAL, repository).join('')
  const mirrored = withEntry(withoutOverriddenSettings(userSettings.text), 'mirrors', mirror)
  await writeSecret(userCopy, withServer(mirrored, MIRROR_ID, token))
  await writeSecret(globalCopy, withoutOverriddenSettings(globalSettings.text))
  return ['-s', userCopy, '-gs', globalCopy]
}

/**
 * Removes the flags for settings files, the local repository, the build cache and offline mode. CI
 * servers often pass a populated local repository, with which nothing would be recorded.
 */
function withoutOverriddenFlags(args: readonly string[]): readonly string[] {
  const withoutSettings = [USER_SETTINGS, GLOBAL_SETTINGS].reduce(withoutOption, args)
  const properties = ['maven.repo.local', 'maven.build.cache.skipCache']
  const kept = properties.reduce(withoutProperty, withoutSettings)
  return kept.filter((arg) => arg !== '-o' && arg !== '--offline')
}

/** Returns only the flags that select the POM, its profiles and its properties. */
function projectFlags(args: readonly string[]): readonly string[] {
  const takesValue = (arg = '') => /^(?:-[fPD]|--(?:file|activate-profiles|define))$/.test(arg)
  const hasInlineValue = (arg: string) =>
    /^(?:-[PD]|--(?:file|activate-profiles|define)=)/.test(arg)
  return args.filter((arg, index) => {
    const isValueOfFlag = takesValue(args[index - 1])
    return takesValue(arg) || isValueOfFlag || hasInlineValue(arg)
  })
}

/**
 * Removes mirrors, proxies, offline mode and the local repository from Maven settings, since each
 * would keep requests from reaching the server.
 */
function withoutOverriddenSettings(settings: string): string {
  return settings.replace(
    /<(mirrors|proxies|offline|localRepository)\b[^>]*?(?:\/>|>[\s\S]*?<\/\1\s*>)/g,
    '',
  )
}
