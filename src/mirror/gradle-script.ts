import { redirectWithToken } from '../base/build-settings/gradle-init-script.ts'
import { EACH_PROJECT, NO_BUILD_CACHE } from '../base/build-settings/gradle-project-hook.ts'

/**
 * Returns a Gradle init script that redirects all of a build's remote Maven repositories to `url`,
 * wherever they are declared. Their order and filters are kept. `mavenLocal()` is replaced too, but
 * other file-based repositories are unchanged.
 */
export function gradleScript(url: string, token: string): string {
  return `${redirectWithToken(url, token)}
def addOurs = { repositories, name -> repositories.maven { it.name = name; redirectWithToken(it) } }
def warned = [] as Set
def visit = { repositories, repository ->
  def url = repository.hasProperty('url') ? repository.url : null
  if (repository.getClass().name.contains('MavenLocal')) {
    // Files resolved from mavenLocal() would bypass the recording.
    repositories.remove(repository)
    addOurs(repositories, 'aetherRecord')
  } else if (url == null || url.scheme == 'file') {
    return
  } else if (repository instanceof MavenArtifactRepository) {
    redirectWithToken(repository)
  } else if (warned.add(url)) {
    Logging.getLogger('aether').error("aether: files from the Ivy repository '\${repository.name}' are not recorded")
  }
}
def record = { repositories -> repositories.all { visit(repositories, it) } }
// Builds that declare no plugin repository default to the Gradle Plugin Portal.
def recordPlugins = { repositories ->
  def standIn = repositories.isEmpty() ? addOurs(repositories, 'aetherPlugins') : null
  repositories.all { if (standIn != null && !it.is(standIn)) repositories.remove(standIn) }
  record(repositories)
}
// Since Gradle 6, settings scripts can apply plugins.
def isEarly = gradle.respondsTo('beforeSettings')
if (isEarly) gradle.beforeSettings { settings ->
  recordPlugins(settings.pluginManagement.repositories)
  record(settings.buildscript.repositories)
}
settingsEvaluated { settings ->
  if (!isEarly) recordPlugins(settings.pluginManagement.repositories)
  if (settings.hasProperty('dependencyResolutionManagement')) {
    record(settings.dependencyResolutionManagement.repositories)
  }
}
${EACH_PROJECT}
eachProject { project ->
  // Tasks restored from the build cache do not download their tools.
  ${NO_BUILD_CACHE}
  record(project.buildscript.repositories)
  record(project.repositories)
  // A repository URL may be set after the repository is added.
  project.afterEvaluate { project.repositories.toList().each { visit(project.repositories, it) } }
}
`
}
