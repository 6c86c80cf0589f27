/**
 * Adds the stage marker to a Maven build's requests, and redirects its deploy plugin according to
 * `planMaven`.
 */
import { existsSync, globSync, realpathSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { StageTarget } from '../../../base/build-settings/gradle-stage-scripts.ts'
import { deployFlag } from '../../../base/build-settings/maven.ts'
import { element } from '../../../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { stageMarker } from '../../../base/stage-marker.ts'
import {
  isMavenProgram,
  type MavenCommand,
  readMavenCommand,
  withChangedSettings,
} from '../../../build-tools/maven-command.ts'
import {
  ANY_REDIRECT,
  DeployTargets,
  RELEASE_REDIRECT,
} from '../../../build-tools/maven-deploy-targets.ts'
import { findDirectoryWith, withMavenProperties } from '../../../build-tools/maven-launcher.ts'
import { type FetchPom, MavenProject, textsAt } from '../../../build-tools/maven-project.ts'
import {
  withEntry,
  withHeaderLists,
  withServer,
  withUserAgent,
} from '../../../build-tools/maven-settings.ts'
import type { BuildCommand } from '../../../build-tools/run-build.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { elementsAt, escapeXml, textOf } from '../../../maven/index.ts'
import { warn } from '../../output/warn.ts'
import type { Session } from '../../session/session.ts'
import { planMaven } from './maven-plan.ts'

/** The stage's server id in Maven's settings. The token is sent only to this server. */
export const SERVER_ID = 'aether-stage'

/**
 * Properties that set Maven's user agent: the first up to Maven 3.9, the second in 3.10. Maven 4
 * reads the user agent only from a server's headers. ("aether" is the former name of Maven
 * Resolver, and unrelated to this project.)
 */
const USER_AGENT_PROPERTIES = ['aether.connector.userAgent', 'aether.transport.http.userAgent']

const RUN_MAVEN_DIRECTLY = `Run mvn directly instead of from a script. To keep using a script, replace the token in settings.xml with \${env.AETHER_TOKEN}. Maven then sends a token that identifies the stage.`

/**
 * The redirect property names to set, keyed by each directory in which Maven may build the project.
 */
type Redirects = ReadonlyMap<string, readonly string[]>

/**
 * Returns the Maven build command, adapted to deploy to the stage. The command may be Maven itself,
 * or a script that starts Maven.
 */
export async function stagedMavenBuild(
  target: StageTarget & { readonly id: string },
  build: BuildCommand,
  session: Session,
  directory: string,
): Promise<Result<BuildCommand, Failure>> {
  const cwd = realpathSync(session.environment.cwd)
  const userAgent = `Apache-Maven/${stageMarker(target.id)}`
  const markerFlags = USER_AGENT_PROPERTIES.map((name) => `-D${name}=${userAgent}`)
  const markedBuild = { words: build.words, env: withMavenProperties(build.env, markerFlags) }
  const isScript = !isMavenProgram(build.words[0] ?? '')
  const nearbyPoms = isScript ? findPomFiles(cwd) : []
  if (isScript && nearbyPoms.length === 0) return ok(markedBuild)
  const read = await readMavenCommand(build, cwd)
  if (!read.ok) return read
  const command = read.value
  const pomFiles = isScript ? nearbyPoms : [command.pomFile]
  const project = new MavenProject(command, pomFetcher(target, session))
  const modules = (await project.modules(pomFiles)).map(
    (module) => new DeployTargets(module, command.properties, project.settingsProfiles),
  )
  const { redirectUrl, changesDestination, warnings } = planMaven(target, modules, isScript)
  for (const warning of warnings) warn(session, warning)
  const { isModern, isMaven4 } = command.launcher
  if (isScript && dropsMarker(command, modules)) {
    const message =
      'the server cannot stage the uploads: your command starts Maven through a script, and this version of Maven then does not tell the server which stage to use'
    const canRedirect = redirectUrl !== undefined && isModern
    if (!canRedirect) return err(refused(message, RUN_MAVEN_DIRECTLY))
    warn(
      session,
      `${message}. This affects only plugins that configure their own deploy URL. ${RUN_MAVEN_DIRECTLY}`,
    )
  }
  const needsChangedSettings = !isScript || redirectUrl !== undefined || isMaven4
  if (!needsChangedSettings) return ok(markedBuild)
  const redirects = planRedirects(command, modules, pomFiles, cwd)
  const change = (settings: string) => {
    let changed = settings
    if (isMaven4) changed = withHeaderLists(changed, missingServerIds(command, modules))
    if (redirectUrl)
      changed = withRedirects(withToken(changed, target.token), redirects, redirectUrl)
    return withUserAgent(changed, userAgent)
  }
  const propertyNames = redirects.get(cwd) ?? []
  const redirectFlags = redirectUrl
    ? propertyNames.map((name) => deployFlag({ id: SERVER_ID, url: redirectUrl }, name))
    : []
  // Flags override the command's own properties, and also reach a Maven daemon.
  const words = isScript ? build.words : [...build.words, ...markerFlags, ...redirectFlags]
  // Maven 3.8 started by a script gets neither our settings nor the token. Redirect it anyway: a
  // 401 is better than a release to the wrong repository.
  const needsVariables = isScript && !isModern && changesDestination
  const env = needsVariables ? withMavenProperties(markedBuild.env, redirectFlags) : markedBuild.env
  return withChangedSettings({ words, env }, command, change, { directory, cwd })
}

/**
 * Reports whether the build uploads to a server whose requests carry the marker only if Maven uses
 * our copy of the user's settings.
 */
function dropsMarker(
  { launcher, userSettings, properties }: MavenCommand,
  modules: readonly DeployTargets[],
): boolean {
  // With the Wagon transport, a server's own headers replace the user agent.
  const usesWagon = !launcher.isModern || properties.get('maven.resolver.transport') === 'wagon'
  const ids = new Set(modules.flatMap((module) => module.serverIds()))
  return elementsAt([userSettings.root], 'servers/server').some((server) => {
    if (!ids.has(textOf(server, 'id') ?? '')) return false
    const headers = textsAt([server], 'configuration/httpHeaders/property/value')
    const secrets = [...headers, ...textsAt([server], 'password')]
    if (secrets.some((secret) => secret.includes('env.AETHER_TOKEN'))) return false
    return launcher.isMaven4 || (usesWagon && headers.length > 0)
  })
}

/** Finds the POMs that a script probably builds. */
function findPomFiles(cwd: string): readonly string[] {
  const rootPom = join(cwd, 'pom.xml')
  if (existsSync(rootPom)) return [rootPom]
  return globSync('*/pom.xml', { cwd }).map((file) => join(cwd, file))
}

function pomFetcher({ destinations }: StageTarget, { server }: Session): FetchPom {
  return async (path) => {
    for (const repository of ['public', ...destinations]) {
      const found = await server.read(server.urlOf(repository, path))
      if (found.ok && found.value !== undefined) return found.value
    }
    return undefined
  }
}

/**
 * Returns the server ids that the build may upload to but that have no entry in the settings. Such
 * uploads need no credentials, for example on loopback.
 */
function missingServerIds(
  { userSettings, globalSettings, properties }: MavenCommand,
  modules: readonly DeployTargets[],
): readonly string[] {
  const present = textsAt([userSettings.root, globalSettings.root], 'servers/server/id')
  const deployFileId = properties.get('repositoryId') ?? 'remote-repository'
  const used = new Set([deployFileId, ...modules.flatMap((module) => module.serverIds())])
  return [...used].filter((id) => id !== SERVER_ID && !present.includes(id))
}

function planRedirects(
  { properties }: MavenCommand,
  modules: readonly DeployTargets[],
  pomFiles: readonly string[],
  cwd: string,
): Redirects {
  // Set the release property, which takes precedence, only if needed. Without it, a script's own
  // `-DaltDeploymentRepository` still applies.
  const hasReleaseRedirect = modules.some((module) => module.hasReleaseRedirect)
  const forRelease = hasReleaseRedirect ? [RELEASE_REDIRECT, ANY_REDIRECT] : [ANY_REDIRECT]
  const mayBeSnapshot = modules.some((module) => module.mayBeSnapshot)
  // `ANY_REDIRECT` would redirect snapshots too, which are not staged.
  const forProject = mayBeSnapshot ? [RELEASE_REDIRECT] : forRelease
  const redirects = new Map([[cwd, forProject]])
  for (const project of pomFiles.map(dirname)) {
    // `release:perform` builds the release in a checkout of the whole Git repository.
    const checkout = resolve(project, properties.get('workingDirectory') ?? 'target/checkout')
    const pathInCheckout = relative(findDirectoryWith('.git', project) ?? project, project)
    redirects.set(project, forProject)
    redirects.set(checkout, forRelease)
    redirects.set(join(checkout, pathInCheckout), forRelease)
  }
  return redirects
}

/**
 * Adds a profile for each directory, so that a nested test build in another directory is not
 * redirected.
 */
function withRedirects(settings: string, redirects: Redirects, url: string): string {
  const value = escapeXml(`${SERVER_ID}::default::${url}`)
  const profiles = [...redirects].flatMap(([directory, names], index) => {
    const condition = ['<name>user.dir</name>', `<value>${escapeXml(directory)}</value>`]
    const properties = names.map((name) => `<${name}>${value}</${name}>`)
    return element('profile', [
      `<id>${SERVER_ID}-${index}</id>`,
      ...element('activation', element('property', condition)),
      ...element('properties', properties),
    ])
  })
  return withEntry(settings, 'profiles', profiles.join('\n'))
}

/**
 * Adds the token under two ids, because deploy plugin 3.0.0-M1 treats the layout as part of the
 * server id.
 */
function withToken(settings: string, token: string | undefined): string {
  if (token === undefined) return settings
  return withServer(withServer(settings, SERVER_ID, token), `${SERVER_ID}::default`, token)
}
