import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  gradleStageTestScript,
  type StageAccess,
} from '../../../base/build-settings/gradle-stage-scripts.ts'
import { element } from '../../../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { STAGE_PREFIX, stageView } from '../../../base/stage-marker.ts'
import {
  isMavenProgram,
  readMavenCommand,
  withChangedSettings,
} from '../../../build-tools/maven-command.ts'
import { withMavenProperties } from '../../../build-tools/maven-launcher.ts'
import { withoutProperty } from '../../../build-tools/maven-options.ts'
import { withEntry, withServer } from '../../../build-tools/maven-settings.ts'
import {
  type BuildCommand,
  createGradleHome,
  inPrivateDirectory,
  isGradleProgram,
  isGradleSetting,
  runBuild,
} from '../../../build-tools/run-build.ts'
import { badUsage, type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { escapeXml } from '../../../maven/index.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { SERVER_ID } from './maven-build.ts'
import { parseStageId, readStage } from './stage.ts'

/** A stage, and the repository that it overlays. */
type StageView = StageAccess & { readonly repository: string }

/** A file that exists in every repository. */
const PROBE_PATH = '.meta/prefixes.txt'

const NOTHING_USED_WARNING =
  'Neither Maven nor Gradle downloaded a module of the stage. Check that the project depends on the staged version. If you use Maven older than 3.9, run mvn directly: those versions cannot use the stage when a script starts them.'

/** Runs `aether stage test`: builds a consumer project against the stage, with temporary caches. */
export async function testStage(
  stage: string,
  words: readonly string[],
  session: Session,
): CommandOutcome {
  const { server, repository = 'public' } = session
  const id = parseStageId(stage)
  const url = `${server.url}/repository/${STAGE_PREFIX}${encodeURIComponent(id)}`
  const probe = await server.read(`${stageView(url, repository)}/${PROBE_PATH}`)
  if (!probe.ok) return probe
  if (probe.value === undefined) {
    const message = plain(
      `there is no open stage ${id}, or the server cannot combine its files with those of the repository '${repository}'`,
    )
    return err(refused(message, 'To check the stage: aether stage list --all'))
  }
  const onLeftover = (text: string) => warn(session, text)
  return inPrivateDirectory('aether-stage-', onLeftover, async (directory) => {
    const view = { url, token: server.token, repository }
    const build = await prepareConsumerBuild(view, words, session, directory)
    if (!build.ok) return build
    const buildResult = await runBuild(build.value, session)
    if (!buildResult.ok) return buildResult
    const exitCode = buildResult.value
    const used = await findUsedModules(id, directory, session)
    if (used?.length === 0) warn(session, NOTHING_USED_WARNING)
    const result = exitCode === 0 ? 'succeeded' : `failed (exit code ${exitCode})`
    const lines = used?.length
      ? [
          `The build ${result}. It used these modules of stage ${id}:`,
          ...used.map((module) => `  ${module}`),
        ]
      : [`The build ${result}.`]
    // Other programs may use the stage without leaving a trace in these caches.
    const [program = ''] = words
    const isUntested = used?.length === 0 && (isMavenProgram(program) || isGradleProgram(program))
    const text = lines.map(plain).join('\n')
    return ok({ data: { id, exitCode, used }, text, exitCode: exitCode || Number(isUntested) })
  })
}

async function prepareConsumerBuild(
  view: StageView,
  words: readonly string[],
  { environment: { env: baseEnv, cwd } }: Session,
  directory: string,
): Promise<Result<BuildCommand, Failure>> {
  const url = stageView(view.url, view.repository)
  const script = gradleStageTestScript(view, view.repository)
  const gradleVariables = await createGradleHome(directory, baseEnv, script, isGradleSetting)
  const localRepository = `-Dmaven.repo.local=${join(directory, 'repository')}`
  const mavenFlags = [localRepository, '-Dmaven.build.cache.enabled=false']
  const env = {
    ...withMavenProperties(baseEnv, mavenFlags),
    AETHER_STAGE_TEST_URL: url,
    ...gradleVariables,
  }
  if (isGradleProgram(words[0] ?? '')) {
    const homeOption = /^(?:-g|--gradle-user-home|-Dgradle\.user\.home)/
    if (!words.some((word) => homeOption.test(word))) return ok({ words, env })
    const message =
      'the Gradle user home cannot be set on the command line. The test uses a temporary one, so that staged files stay out of your cache'
    return err(badUsage(message, 'Set the environment variable GRADLE_USER_HOME instead.'))
  }
  const command = await readMavenCommand({ words, env: baseEnv }, cwd)
  if (!command.ok) return command
  const build = command.value.isMaven
    ? { words: [...withoutProperty(words, 'maven.repo.local'), ...mavenFlags], env }
    : { words, env }
  const change = (settings: string) => withStageRepository(settings, url, view.token)
  return withChangedSettings(build, command.value, change, { directory, cwd })
}

/**
 * Adds the stage to Maven settings as the last profile, which Maven consults first. Also adds a
 * mirror for its exact id, which takes precedence over a mirror of `*`.
 */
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

/**
 * Returns the staged modules found in the temporary caches, or undefined if they cannot be listed.
 */
async function findUsedModules(id: string, directory: string, session: Session) {
  const stageDetails = await readStage(id, {}, session)
  if (!stageDetails.ok || stageDetails.value.state !== 'open') return undefined
  const isCached = (name: string) => {
    const [group = '', artifact = '', version = ''] = name.split(':')
    const mavenPath = ['repository', ...group.split('.'), artifact, version, '_remote.repositories']
    const gradlePath = ['gradle/caches/modules-2/files-2.1', group, artifact, version]
    return [mavenPath, gradlePath].some((path) => existsSync(join(directory, ...path)))
  }
  return stageDetails.value.artifacts.map(({ artifact }) => artifact).filter(isCached)
}
