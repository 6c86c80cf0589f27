/** Generates the Gradle init scripts for `aether stage run` and `aether stage test`. */
import { stageView } from '../stage-marker.ts'
import { redirectWithToken } from './gradle-init-script.ts'
import { EACH_PROJECT, NO_BUILD_CACHE } from './gradle-project-hook.ts'
import { urlLiteral } from './snippet.ts'

export type StageAccess = { readonly url: string; readonly token: string | undefined }

export type StageTarget = StageAccess & {
  /** The destination repository. Undefined if the first upload chooses it. */
  readonly repository: string | undefined
  /**
   * Whether `--repository` was given. The flag overrides the repository that the build names,
   * unless the build names several.
   */
  readonly isExplicit: boolean
  /**
   * This server's repository names. A URL on another host that ends in such a name is treated as a
   * URL of this server.
   */
  readonly destinations: readonly string[]
}

/**
 * Captures the repository name in an Aether, Nexus or Artifactory URL. The pattern must also be
 * valid in Java.
 */
export const REPOSITORY_PATH =
  /\/(?:repository|repositories|groups|repo_groups|artifactory)\/+([\w.-]+)(?:;.*|\/content)?\/*$/

/**
 * Returns Groovy code that defines these functions:
 *
 * - `isOurs(url)` reports whether the URL is on this server.
 * - `nameOf(url)` returns the repository name in the URL, or null.
 * - `viewOf(name)` returns the URL of that repository with the stage overlaid.
 * - `point(repository, url)` changes a repository's URL, and adds the token if there is one.
 */
function stageFunctions({ url, token }: StageAccess): string {
  return `${redirectWithToken(url, token ?? '')}
def serverOf = { URI url ->
  def host = url.host ==~ /localhost|127\\..*|\\[::1]/ ? 'localhost' : url.host?.toLowerCase()
  [host, url.port in [80, 443] ? -1 : url.port]
}
def isOurs = { URI url -> serverOf(url) == serverOf(new URI(address)) }
def nameOf = { URI url ->
  def found = url.path =~ /${REPOSITORY_PATH.source}/
  found.find() ? found.group(1).toLowerCase(Locale.ROOT).replace('.', '-') : null
}
def viewOf = { name -> ${urlLiteral(stageView(url, ''))} + name }
def point = { repository, url ->
  if (token) redirectWithToken(repository)
  if (repository.hasProperty('allowInsecureProtocol')) repository.allowInsecureProtocol = true
  repository.url = url
}`
}

/**
 * Returns a script that redirects a build's release uploads to the stage: the uploads to this
 * server, or else the uploads to a project's only remote repository. It acts after all projects are
 * evaluated, since plugins may add repositories until then. It compares the projects'
 * targets, so it cannot use `eachProject`, whose copies share nothing.
 */
export function gradleStageScript(target: StageTarget): string {
  const { repository, isExplicit, destinations } = target
  return `${stageFunctions(target)}
def destination = ${repository === undefined ? 'null' : urlLiteral(repository)}
def destinations = [${destinations.map(urlLiteral).join(', ')}]
def isExplicit = ${isExplicit}
def publishTo = { repository, url ->
  point(repository, url)
  if (!token) return
  // Newer Gradle versions check the class of a publishing task's credentials.
  try {
    def type = Class.forName('org.gradle.internal.credentials.DefaultPasswordCredentials')
    // Only newer versions let Gradle implement the class, and only they can inject it.
    def isAbstract = java.lang.reflect.Modifier.isAbstract(type.modifiers)
    def typedLogin = isAbstract ? gradle.rootProject.objects.newInstance(type) : type.getConstructor().newInstance()
    typedLogin.username = 'token'
    typedLogin.password = token
    repository.setConfiguredCredentials(typedLogin)
  } catch (ClassNotFoundException ignored) {}
}
def isSnapshot = { it.hasProperty('version') && it.version.toString().endsWith('SNAPSHOT') }
def projects = new java.util.concurrent.ConcurrentLinkedQueue()
afterProject { projects.add(it) }
projectsEvaluated {
  def namedTargets = []
  projects.each { project ->
    def publishing = project.extensions.findByName('publishing')
    if (publishing == null) return
    def versioned = publishing.publications.toList() ?: [project]
    if (versioned.every(isSnapshot)) return
    def remote = publishing.repositories.toList().findAll { it.hasProperty('url') && it.url?.host }
    def onServer = remote.findAll { isOurs(it.url) && nameOf(it.url) }
    if (onServer.isEmpty()) onServer = remote.findAll { nameOf(it.url) in destinations }
    def onStage = onServer.findAll { it.url.toString().startsWith(address) }
    def hasSingleRemote = remote.size() == 1 && remote.every { it instanceof MavenArtifactRepository }
    namedTargets.addAll(onServer - onStage)
    def stageTargets = onServer.isEmpty() && hasSingleRemote ? remote : onStage
    stageTargets.each { publishTo(it, address) }
  }
  def targetNames = namedTargets.collect { nameOf(it.url) }.unique()
  def isOverridden = isExplicit && targetNames.size() == 1
  namedTargets.each {
    def name = nameOf(it.url)
    def isDestination = isOverridden || name == destination
    publishTo(it, isDestination ? address : viewOf(name))
  }
}
${WARN_OF_OTHER_SERVERS}
`
}

const WARN_OF_OTHER_SERVERS = `def publishers = ~/publishPlugins|artifactoryPublish|jreleaser(Deploy|FullRelease)|.*To(MavenCentral|CentralPortal)/
gradle.taskGraph.whenReady { graph ->
  graph.allTasks.each { task ->
    def isUpload = task instanceof PublishToMavenRepository || task instanceof PublishToIvyRepository
    def url = isUpload ? task.repository?.url : null
    def isForOtherServer = url?.host ? !isOurs(url) : task.name ==~ publishers
    if (isForOtherServer) {
      logger.error("aether: warning: \${task.path} publishes to \${url?.host ?: 'another server'}, so that upload is not staged.")
    }
  }
}`

/**
 * Returns a script that makes a build resolve libraries and plugins first from the stage, overlaid
 * on `repository`.
 */
export function gradleStageTestScript(access: StageAccess, repository: string): string {
  return `${stageFunctions(access)}
def addStage = { repositories ->
  def stage = repositories.maven { it.name = 'aetherStage'; point(it, viewOf(${urlLiteral(repository)})) }
  repositories.remove(stage)
  repositories.addFirst(stage)
}
// A content filter may reserve the staged group for one of the build's own repositories.
def overlay = { repositories ->
  repositories.withType(MavenArtifactRepository).each {
    def name = it.url?.host && isOurs(it.url) ? nameOf(it.url) : null
    if (name && !it.url.toString().startsWith(address)) point(it, viewOf(name))
  }
}
def isInSettings = false
settingsEvaluated { settings ->
  def plugins = settings.pluginManagement.repositories
  if (plugins.isEmpty()) plugins.gradlePluginPortal()
  overlay(plugins)
  addStage(plugins)
  if (!settings.hasProperty('dependencyResolutionManagement')) return
  def libraries = settings.dependencyResolutionManagement.repositories
  isInSettings = !libraries.isEmpty()
  overlay(libraries)
  if (isInSettings) addStage(libraries)
}
${EACH_PROJECT}
eachProject { project ->
  ${NO_BUILD_CACHE}
  addStage(project.buildscript.repositories)
  // A project that declares a repository ignores the repositories in the settings.
  if (!isInSettings) addStage(project.repositories)
  project.afterEvaluate {
    overlay(project.repositories)
    if (isInSettings && !project.repositories.isEmpty()) addStage(project.repositories)
  }
}
`
}
