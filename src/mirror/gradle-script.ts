import { redirectWithToken } from '../base/build-settings/gradle-init-script.ts'

/**
 * An init script that points all remote Maven repositories of a build at `url`, wherever they are
 * declared. They keep their order and their filters, and those in directories stay as they are.
 */
export function gradleScript(url: string, token: string): string {
  return `${redirectWithToken(url, token)}
// A task that comes from a build cache does not ask for the tools that it would run.
gradle.startParameter.buildCacheEnabled = false
def addOurs = { repositories, name -> repositories.maven { it.name = name; redirectWithToken(it) } }
def warned = [] as Set
def visit = { repositories, repository ->
  def url = repository.hasProperty('url') ? repository.url : null
  if (repository.getClass().name.contains('MavenLocal')) {
    // The build would find files there without asking for them.
    repositories.remove(repository)
    addOurs(repositories, 'aetherRecord')
  } else if (url == null || url.scheme == 'file') {
    return
  } else if (repository instanceof MavenArtifactRepository) {
    redirectWithToken(repository)
  } else if (warned.add(url)) {
    logger.error("aether: files from the Ivy repository '\${repository.name}' are not recorded")
  }
}
def record = { repositories -> repositories.all { visit(repositories, it) } }
// A build that names no repository for plugins gets them from Gradle's portal.
def recordPlugins = { repositories ->
  def standIn = repositories.isEmpty() ? addOurs(repositories, 'aetherPlugins') : null
  repositories.all { if (standIn != null && !it.is(standIn)) repositories.remove(standIn) }
  record(repositories)
}
// From Gradle 6 on, the settings may have plugins of their own.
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
allprojects { project ->
  record(project.buildscript.repositories)
  record(project.repositories)
  // A repository may get its address after it was added.
  project.afterEvaluate { project.repositories.toList().each { visit(project.repositories, it) } }
}
`
}
