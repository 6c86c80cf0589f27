import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  gradleStageTestScript,
  type StageAccess,
} from '../../../base/build-settings/gradle-stage-scripts.ts'
import { element } from '../../../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { STAGE_PREFIX, stageView } from '../../../base/stage-marker.ts'
import { readMavenCommand, withChangedSettings } from '../../../build-tools/maven-command.ts'
import { withMavenProperties } from '../../../build-tools/maven-launcher.ts'
import { withoutProperty } from '../../../build-tools/maven-options.ts'
import { withEntry, withServer } from '../../../build-tools/maven-settings.ts'
import {
  type BuildCommand,
  gradleHomeIn,
  inPrivateDirectory,
  isGradleProgram,
  isGradleSetting,
  runBuild,
} from '../../../build-tools/run-build.ts'
import { badUsage, type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { escapeXml } from '../../../maven/index.ts'
import { warn } from '../../output/warn.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { SERVER_ID } from './maven-build.ts'
import { idIn, read } from './stage.ts'

/** The stage, and the repository on top of which it is served. */
type View = StageAccess & { readonly repository: string }

/** Every repository has this file. */
const PROBE_PATH = '.meta/prefixes.txt'

const NOTHING_USED =
  'Neither Maven nor Gradle downloaded a module of the stage. Check that the project depends on the staged version. If you use Maven older than 3.9, run mvn directly: those versions cannot use the stage when a script starts them.'

/** `aether stage test 3fa9c1d07b52 -- mvn verify`: builds a consumer with temporary caches. */
export async function testStage(
  stage: string,
  words: readonly string[],
  session: Session,
): Outcome {
  const { server, repository = 'public' } = session
  const id = idIn(stage)
  const url = `${server.url}/repository/${STAGE_PREFIX}${encodeURIComponent(id)}`
  const probe = await server.read(`${stageView(url, repository)}/${PROBE_PATH}`)
  if (!probe.ok) return probe
  if (probe.value === undefined) {
    const message = plain(
      `there is no open stage ${id}, or the server cannot combine its files with those of the repository '${repository}'`,
    )
    return err(
      refused(
        message,
        'This command requires server version 0.6.0 or later. To check the stage: aether stage list --all',
      ),
    )
  }
  return inPrivateDirectory('aether-stage-', async (directory) => {
    const view = { url, token: server.token, repository }
    const build = await consumerBuild(view, words, session, directory)
    const ran = build.ok ? await runBuild(build.value, session) : build
    if (!ran.ok) return ran
    const exitCode = ran.value
    const used = await usedModules(id, directory, session)
    if (used?.length === 0) warn(session, NOTHING_USED)
    const result = exitCode === 0 ? 'succeeded' : `failed (exit code ${exitCode})`
    const lines = used?.length
      ? [
          `The build ${result}. It used these modules of stage ${id}:`,
          ...used.map((it) => `  ${it}`),
        ]
      : [`The build ${result}.`]
    return ok({ data: { id, exitCode, used }, text: lines.map(plain).join('\n'), exitCode })
  })
}

async function consumerBuild(
  view: View,
  words: readonly string[],
  { environment: { env: usual, cwd } }: Session,
  directory: string,
): Promise<Result<BuildCommand, Failure>> {
  const url = stageView(view.url, view.repository)
  const script = gradleStageTestScript(view, view.repository)
  const home = await gradleHomeIn(directory, usual, script, isGradleSetting)
  const localRepository = `-Dmaven.repo.local=${join(directory, 'repository')}`
  const mavenFlags = [localRepository, '-Dmaven.build.cache.enabled=false']
  const env = {
    ...withMavenProperties(usual, mavenFlags),
    AETHER_STAGE_TEST_URL: url,
    GRADLE_USER_HOME: home,
    // A daemon must not outlive its home.
    GRADLE_OPTS: `${usual['GRADLE_OPTS'] ?? ''} -Dorg.gradle.daemon=false`,
  }
  if (isGradleProgram(words[0] ?? '')) {
    const namesHome = /^(?:-g|--gradle-user-home|-Dgradle\.user\.home)/
    if (!words.some((word) => namesHome.test(word))) return ok({ words, env })
    const message =
      'the Gradle user home cannot be set on the command line. The test uses a temporary one, so that staged files stay out of your cache'
    return err(badUsage(message, 'Set the environment variable GRADLE_USER_HOME instead.'))
  }
  const command = await readMavenCommand({ words, env: usual }, cwd)
  if (!command.ok) return command
  const build = command.value.isMaven
    ? { words: [...withoutProperty(words, 'maven.repo.local'), ...mavenFlags], env }
    : { words, env }
  const change = (settings: string) => withStageRepository(settings, url, view.token)
  return withChangedSettings(build, command.value, change, { directory, cwd })
}

/** Adds the last profile, which Maven uses first. A mirror of its exact id beats a mirror of `*`. */
function withStageRepository(settings: string, url: string, token: string | undefined): string {
  const id = `<id>${SERVER_ID}</id>`
  const source = [id, `<url>${escapeXml(url)}</url>`]
  const mirror = element('mirror', [...source, `<mirrorOf>${SERVER_ID}</mirrorOf>`])
  const profile = element('profile', [
    id,
    ...element('repositories', element('repository', source)),
    ...element('pluginRepositories', element('pluginRepository', source)),
  ])
  let changed = token === undefined ? settings : withServer(settings, SERVER_ID, token)
  changed = withEntry(changed, 'mirrors', mirror.join('\n'))
  changed = withEntry(changed, 'profiles', profile.join('\n'))
  return withEntry(changed, 'activeProfiles', `<activeProfile>${SERVER_ID}</activeProfile>`)
}

/** Finds the staged modules in the temporary caches. Undefined if the caller may not list them. */
async function usedModules(id: string, directory: string, session: Session) {
  const shown = await read(id, {}, session)
  if (!shown.ok || shown.value.state !== 'open') return undefined
  const isCached = (name: string) => {
    const [group = '', artifact = '', version = ''] = name.split(':')
    const ofMaven = ['repository', ...group.split('.'), artifact, version, '_remote.repositories']
    const ofGradle = ['gradle/caches/modules-2/files-2.1', group, artifact, version]
    return [ofMaven, ofGradle].some((path) => existsSync(join(directory, ...path)))
  }
  return shown.value.artifacts.map(({ artifact }) => artifact).filter(isCached)
}
