import { join } from 'node:path'
import { mirrorLines } from '../base/build-settings/maven.ts'
import { ALL_EXTERNAL } from '../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../base/result.ts'
import type { Variables } from '../build-tools/installations.ts'
import { checkScript, type MavenCommand, readMavenCommand } from '../build-tools/maven-command.ts'
import {
  GLOBAL_SETTINGS,
  USER_SETTINGS,
  withoutOption,
  withoutProperty,
  wordsIn,
} from '../build-tools/maven-options.ts'
import { withEntry, withServer } from '../build-tools/maven-settings.ts'
import {
  type BuildCommand,
  createGradleHome,
  isGradleSetting,
  writeSecret,
} from '../build-tools/run-build.ts'
import type { Failure } from '../client/failure.ts'
import { gradleScript } from './gradle-script.ts'
import { sbtVariables } from './sbt.ts'

/** Through which repository a build resolves while it is recorded. */
export type Recorded = {
  readonly baseUrl: string
  readonly repository: string
  readonly token: string
  readonly realm?: string | undefined
}

export type Command = BuildCommand & {
  /** If the command is Maven: the same for the same project, without goals. */
  readonly maven: readonly string[] | undefined
  /** Where Maven keeps what it has resolved. */
  readonly localRepository: string
}

/** The id of our mirror in Maven's settings. */
export const MIRROR_ID = 'aether-record'

/** A module that Maven restores from a build cache asks for none of its dependencies. */
const SKIP_CACHE = '-Dmaven.build.cache.skipCache=true'

/**
 * Lets the command's build resolve through one repository, with local ones that are empty, so that
 * it has to ask for all that it uses. Repositories in directories and the user's other settings
 * hold. `directory` is for its files, which contain the token; `cwd` is where the command runs.
 */
export async function redirected(
  words: readonly string[],
  env: Variables,
  recorded: Recorded,
  directory: string,
  cwd = '.',
): Promise<Result<Command, Failure>> {
  const [program = '', ...args] = words
  const given = await readMavenCommand({ words, env }, cwd)
  if (!given.ok) return given
  const { isMaven } = given.value
  const conflict = isMaven ? undefined : checkScript(words, cwd, [USER_SETTINGS, GLOBAL_SETTINGS])
  if (conflict !== undefined) return err(conflict)
  const usualFlags = wordsIn(env['MAVEN_ARGS'])
  const localRepository = join(directory, 'repository')
  const settings = await settingsFlags(given.value, recorded, directory)
  const maven = [...settings, SKIP_CACHE, `-Dmaven.repo.local=${localRepository}`]
  const url = `${recorded.baseUrl}/repository/${recorded.repository}`
  const script = gradleScript(url, recorded.token)
  return ok({
    words: isMaven ? [program, ...maven, ...withoutReplaced(args)] : words,
    maven: isMaven ? [program, ...maven, ...choosingProject(withoutReplaced(args))] : undefined,
    localRepository,
    env: {
      ...env,
      ...(await sbtVariables(env, { ...recorded, id: MIRROR_ID }, directory)),
      GRADLE_USER_HOME: await createGradleHome(directory, env, script, isGradleSetting),
      // Maven 3.9 and later read it when a script starts them.
      MAVEN_ARGS: [...(isMaven ? [] : maven), ...withoutReplaced(usualFlags)].join(' '),
    },
  })
}

/** The flags with which Maven uses copies of these settings with our mirror instead of others. */
async function settingsFlags(
  { userSettings, globalSettings }: MavenCommand,
  { baseUrl, repository, token }: Recorded,
  directory: string,
): Promise<readonly string[]> {
  const [userCopy, globalCopy] = [join(directory, 'settings.xml'), join(directory, 'global.xml')]
  // `*` would replace `file:` repositories too.
  const mirror = mirrorLines({ id: MIRROR_ID, baseUrl }, ALL_EXTERNAL, repository).join('')
  const mirrored = withEntry(withoutMirrors(userSettings.text), 'mirrors', mirror)
  await writeSecret(userCopy, withServer(mirrored, MIRROR_ID, token))
  await writeSecret(globalCopy, withoutMirrors(globalSettings.text))
  return ['-s', userCopy, '-gs', globalCopy]
}

/**
 * Without the user's own settings, local repository and offline mode. Build servers name a filled
 * repository, with which nothing would be recorded.
 */
function withoutReplaced(args: readonly string[]): readonly string[] {
  const withoutSettings = [USER_SETTINGS, GLOBAL_SETTINGS].reduce(withoutOption, args)
  const properties = ['maven.repo.local', 'maven.build.cache.skipCache']
  const kept = properties.reduce(withoutProperty, withoutSettings)
  return kept.filter((arg) => arg !== '-o' && arg !== '--offline')
}

/** The flags that name the POM, its profiles and its properties. */
function choosingProject(args: readonly string[]): readonly string[] {
  const takesValue = (arg = '') => /^(?:-[fPD]|--(?:file|activate-profiles|define))$/.test(arg)
  const hasValue = (arg: string) => /^(?:-[PD]|--(?:file|activate-profiles|define)=)/.test(arg)
  return args.filter((arg, at) => takesValue(arg) || takesValue(args[at - 1]) || hasValue(arg))
}

/** Proxies and the offline mode would keep Maven from the server too. */
function withoutMirrors(settings: string): string {
  return settings.replace(
    /<(mirrors|proxies|offline|localRepository)\b[^>]*?(?:\/>|>[\s\S]*?<\/\1\s*>)/g,
    '',
  )
}
