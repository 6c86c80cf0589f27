/** Lets Maven resolve the check POM as the parent of an empty project, which needs no plugin. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { CHECK_ARTIFACT, type CheckVersion } from '../../../../base/build-settings/check-file.ts'
import { mirrorLines } from '../../../../base/build-settings/maven.ts'
import { err, ok, type Result } from '../../../../base/result.ts'
import { shellWord } from '../../../../base/shell-word.ts'
import { findOnPath, homeOf, MAVEN } from '../../../../build-tools/installations.ts'
import { readMavenCommand } from '../../../../build-tools/maven-command.ts'
import {
  GLOBAL_SETTINGS,
  optionValues,
  splitWords,
  USER_SETTINGS,
  withoutOption,
} from '../../../../build-tools/maven-options.ts'
import { writeSecret } from '../../../../build-tools/run-build.ts'
import { type Failure, refused } from '../../../../client/failure.ts'
import { plain } from '../../../../client/plain.ts'
import { warn } from '../../../output/warn.ts'
import { type MavenContext, tryReadSettings, withJavaHomeDirectory } from '../maven-context.ts'
import { describeMirror, type MirrorPlan, mirrorsOf, winningMirrors } from '../maven-mirrors.ts'
import { repositoriesIn } from '../maven-settings.ts'
import { repositoryAt } from '../server-urls.ts'
import { type SettingsFile, textIn } from '../settings-file.ts'
import type { WriteRequest } from '../user-files.ts'
import { withSettingsOptions } from '../write-command.ts'
import { type Cause, runCheck, type ToolCheck } from './check.ts'

export type MavenCheck = {
  /** The path of the written `settings.xml`. */
  readonly path: string
  readonly plan: MirrorPlan
  readonly context: MavenContext
  /** Further IDs whose passwords must work. */
  readonly ids: readonly string[]
}

export async function checkMaven(
  { path, plan, context, ids }: MavenCheck,
  request: WriteRequest,
): Promise<Result<string, Failure>> {
  const usedPath = context.command?.userSettings.path ?? path
  const settings = await tryReadSettings(usedPath)
  const isOtherFile = resolve(usedPath) !== resolve(path)
  const useOwnFile = `Maven reads ${usedPath} instead of ${path}. Remove -s from .mvn/maven.config and MAVEN_ARGS, or copy the settings of aether setup maven into that file.`
  // A project's file could make Maven send the user's environment variables to any server.
  if (isOtherFile && !(settings && leadsOnlyHere(settings, plan))) {
    return err(refused('Maven does not use the new settings here', useOwnFile))
  }
  const overriding = settings && (await findOverridingMirror(settings, plan, context))
  if (overriding !== undefined) return err(overriding)

  const replacePassword = `${withSettingsOptions(request.command, request.access)} --replace-password`
  const advise = (cause: Cause) => {
    if (isOtherFile && cause !== 'certificate' && cause !== 'tool') return useOwnFile
    if (cause !== 'credentials') return undefined
    return request.replacePassword
      ? `Remove any Authorization header from that <server> in ${path}.`
      : `To replace the password that Maven has sent: ${replacePassword}`
  }
  const check = (settingsFor: SettingsSource) =>
    runCheck(
      { tool: MAVEN, label: 'Maven', prepare: prepareWith(settingsFor, request), advise },
      request,
    )
  const checked = await check(async () => (isOtherFile ? usedPath : undefined))
  if (!checked.ok || settings === undefined) return checked
  for (const id of ids) {
    const withId = await check(async (directory) => {
      const copy = join(directory, 'settings.xml')
      await writeSecret(copy, Buffer.from(withOnlyMirror(settings, { ...plan, id }).text, 'latin1'))
      return copy
    })
    if (!withId.ok) return withId
  }
  await warnOfAccountHome(request)
  return ok(checked.value)
}

/** Returns the settings file to pass with `-s`, or undefined for Maven's default. */
type SettingsSource = (directory: string) => Promise<string | undefined>

function prepareWith(
  settingsFor: SettingsSource,
  { environment }: WriteRequest,
): ToolCheck['prepare'] {
  return async (directory, version) => {
    // Maven searches upwards for `.mvn`, whose extensions it would run.
    await mkdir(join(directory, '.mvn'))
    const pom = join(directory, 'pom.xml')
    await writeFile(pom, projectPom(version))
    const settings = await settingsFor(directory)
    const args = ['-B', '-f', pom, `-Dmaven.repo.local=${join(directory, 'repository')}`]
    const flags = withoutOption(splitWords(environment.env['MAVEN_ARGS']), USER_SETTINGS)
    const env = {
      ...withJavaHomeDirectory(environment.env),
      MAVEN_ARGS: flags.filter((flag) => flag !== '-o' && flag !== '--offline').join(' '),
      MAVEN_BASEDIR: undefined,
    }
    return { args: [...args, ...(settings ? ['-s', settings] : []), 'validate'], env }
  }
}

/** Unless a mirror replaces this `central`, Maven blocks it, and so asks nobody on the internet. */
function projectPom(version: CheckVersion): string {
  return `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>${CHECK_ARTIFACT.groupId}</groupId>
    <artifactId>${CHECK_ARTIFACT.artifactId}</artifactId>
    <version>${version}</version>
    <relativePath/>
  </parent>
  <artifactId>empty</artifactId>
  <packaging>pom</packaging>
  <repositories>
    <repository><id>central</id><url>http://central.invalid</url></repository>
  </repositories>
</project>
`
}

function withOnlyMirror(settings: SettingsFile, server: MirrorPlan): SettingsFile {
  const [mirror] = settings.entries('mirrors')
  if (mirror !== undefined) return withOnlyMirror(settings.remove('mirrors', mirror), server)
  return settings.add('mirrors', mirrorLines(server, '*'))
}

function leadsOnlyHere(settings: SettingsFile, plan: MirrorPlan): boolean {
  const sources = [
    ...mirrorsOf(settings, { ...plan, global: undefined }),
    ...[settings.root, ...settings.entries('profiles')]
      .flatMap(repositoriesIn)
      .map((each) => ({ url: textIn(each, 'url') })),
  ]
  const isHere = sources.every(({ url }) => repositoryAt(url, plan) !== undefined)
  return isHere && sources.length > 0 && settings.entries('proxies').length === 0
}

/** Finds a mirror of the project that wins over the user's. The check itself has no project. */
async function findOverridingMirror(
  settings: SettingsFile,
  plan: MirrorPlan,
  { command }: MavenContext,
): Promise<Failure | undefined> {
  if (command === undefined) return undefined
  const root = command.properties.get('session.rootDirectory') ?? ''
  const paths = [
    ...(optionValues(command.flags, GLOBAL_SETTINGS).length > 0
      ? [command.globalSettings.path]
      : []),
    ...(command.launcher.isMaven4 ? [join(root, '.mvn', 'settings.xml')] : []),
  ]
  for (const path of paths) {
    const global = path === undefined ? undefined : await tryReadSettings(path)
    const [mirror] = winningMirrors(settings, { ...plan, global })
    if (mirror === undefined) continue
    const message = `Maven uses ${describeMirror(mirror)} instead of this server`
    return refused(plain(message), `Remove that mirror from ${path}.`)
  }
  return undefined
}

/** Java takes its home directory from the account, which differs from `HOME` in many containers. */
async function warnOfAccountHome({ environment }: WriteRequest): Promise<void> {
  const { env, cwd } = environment
  if (findOnPath(MAVEN.program, env) === undefined) return
  const command = await readMavenCommand({ words: ['mvn'], env }, cwd)
  const javaHome = command.ok ? command.value.properties.get('user.home') : undefined
  if (javaHome === undefined || resolve(javaHome) === resolve(homeOf(env))) return
  const option = `-Duser.home=${homeOf(env)}`
  warn(
    { environment },
    `Java's home directory is ${javaHome}, not HOME. Builds find the new settings only with: export MAVEN_OPTS=${shellWord(option)}`,
  )
}
