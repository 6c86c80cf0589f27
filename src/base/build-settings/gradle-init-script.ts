/** Gradle's init scripts, which are in Groovy whatever the language of the build. */
import { urlLiteral } from './snippet.ts'

export type InitScriptOptions = {
  /** Its token is `<id>Password` in the user's `gradle.properties`, or else `AETHER_TOKEN`. */
  readonly id: string
  readonly baseUrl: string
  /** The servers besides Maven Central whose files `public` has. */
  readonly urls: readonly string[]
  /** Also replaces all other repositories on other machines, but for the plugin portal. */
  readonly isForAll: boolean
}

/** The first line of the script, by which `aether setup` knows its own file. */
export const INIT_SCRIPT_TITLE = '// Gets Maven Central from Aether, so that its blocks hold.'

/** Gradle knows the address of Maven Central, and writes it with a slash at the end. */
const CENTRAL_URL = "ArtifactRepositoryContainer.MAVEN_CENTRAL_URL - ~'/$'"

/**
 * Defines `redirect(repository)`, which points a repository at `address` with `token`; the script
 * defines these before. `credentials {}` could replace neither a header nor a password that comes
 * from properties, and these belong to the repository's former server.
 */
const REDIRECT = `def login = [
  getUsername: { 'token' }, getPassword: { token }, setUsername: {}, setPassword: {}
] as PasswordCredentials
def redirect = { repository ->
  repository.url = address
  if (repository.hasProperty('allowInsecureProtocol')) repository.allowInsecureProtocol = true
  repository.setConfiguredCredentials(login)
  repository.authentication.clear()
}`

/**
 * An init script that points the repositories of all builds at `public`, if that has their files.
 * They keep their order and their filters.
 */
export function gradleInitScript({ id, baseUrl, urls, isForAll }: InitScriptOptions): string {
  return `${INIT_SCRIPT_TITLE}
def address = new URI(${urlLiteral(`${baseUrl}/repository/public`)})
def proxied = [${[CENTRAL_URL, ...urls.map(urlLiteral)].join(', ')}]
def all = ${isForAll} // true: every remote repository but the plugin portal
def stored = new Properties()
def file = new File(gradle.gradleUserHomeDir, 'gradle.properties')
if (file.exists()) file.withInputStream { stored.load(it) }
def token = stored['${id}Password'] ?: System.getenv('AETHER_TOKEN') ?: ''
${REDIRECT}
def visit = { repository ->
  def url = repository instanceof MavenArtifactRepository ? repository.url : null
  if (!url?.host || url.authority == address.authority) return
  def isOther = all && !repository.name.startsWith('Gradle Central Plugin') &&
    !(url.host in ['localhost', '127.0.0.1'])
  if (isOther || proxied.contains(url.toString().replaceAll('/+$', ''))) redirect(repository)
}
if (gradle.respondsTo('beforeSettings')) gradle.beforeSettings { settings ->
  settings.buildscript.repositories.all(visit)
  settings.pluginManagement.repositories.all(visit)
}
settingsEvaluated { settings ->
  def plugins = settings.pluginManagement.repositories
  if (plugins.isEmpty()) plugins.gradlePluginPortal()
  plugins.all(visit)
  if (settings.hasProperty('dependencyResolutionManagement')) {
    settings.dependencyResolutionManagement.repositories.all(visit)
  }
}
allprojects { project ->
  project.buildscript.repositories.all(visit)
  project.repositories.all(visit)
}`
}

/**
 * The beginning of a script for one build. It defines `redirectWithToken(repository)`, after which
 * Gradle sends the token unasked: a node on loopback would never ask for it.
 */
export function redirectWithToken(url: string, token: string): string {
  return `def address = ${urlLiteral(url)}
def token = '${token.replace(/['\\]/g, '\\$&')}'
${REDIRECT}
def redirectWithToken = { repository ->
  redirect(repository)
  repository.authentication { basic(BasicAuthentication) }
}`
}
