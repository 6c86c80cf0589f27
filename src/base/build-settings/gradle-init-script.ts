/**
 * Generates Gradle init scripts. They are written in Groovy, regardless of the build's language.
 */
import { STAGE_PREFIX } from '../stage-marker.ts'
import { EACH_PROJECT } from './gradle-project-hook.ts'
import { urlLiteral } from './snippet.ts'

export type InitScriptOptions = {
  /**
   * Server id. The token is `<id>Password` in the user's `gradle.properties`, or else
   * `AETHER_TOKEN`.
   */
  readonly id: string
  readonly baseUrl: string
  /**
   * The upstreams that `public` proxies, as URLs or their `upstreamDigest`. The script always adds
   * Maven Central.
   */
  readonly urls: readonly string[]
  /** Whether to also redirect all other repositories, except local ones and the plugin portal. */
  readonly redirectsAll: boolean
}

/** First line of the script, by which `aether setup` recognizes its own file. */
export const INIT_SCRIPT_TITLE = '// Gets Maven Central from Aether, so that its blocks hold.'

/** Groovy expression for Gradle's Maven Central URL, without its trailing slash. */
const CENTRAL_URL = "ArtifactRepositoryContainer.MAVEN_CENTRAL_URL - ~'/$'"

/**
 * Groovy code that defines `redirect(repository)`, which points a repository at `address` with
 * `token`. The script must define both variables first. `credentials {}` is not used because it
 * cannot replace a header or a password from properties, which belong to the repository's original
 * server.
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
 * Returns an init script that points the repositories of all builds at `public`: Maven Central, the
 * proxied upstreams, and more with `redirectsAll`. The repositories keep their order and their
 * filters.
 */
export function gradleInitScript({ id, baseUrl, urls, redirectsAll }: InitScriptOptions): string {
  return `${INIT_SCRIPT_TITLE}
def address = new URI(${urlLiteral(`${baseUrl}/repository/public`)})
def proxied = [${[CENTRAL_URL, ...urls.map(urlLiteral)].join(', ')}]
def all = ${redirectsAll} // true: every remote repository but the plugin portal
def stored = new Properties()
def file = new File(gradle.gradleUserHomeDir, 'gradle.properties')
if (file.exists()) file.withInputStream { stored.load(it) }
def token = stored['${id}Password'] ?: System.getenv('AETHER_TOKEN') ?: ''
${REDIRECT}
def isProxied = { URI url ->
  def text = url.toASCIIString().replaceAll('/+$', '')
  def digest = java.security.MessageDigest.getInstance('SHA-256').digest(text.getBytes('UTF-8'))
  text in proxied || digest.encodeHex().toString() in proxied
}
def visit = { repository ->
  def url = repository instanceof MavenArtifactRepository ? repository.url : null
  if (!url?.host || url.authority == address.authority) return
  if (url.path.contains('/repository/${STAGE_PREFIX}')) return // aether stage test
  def isOther = all && !repository.name.startsWith('Gradle Central Plugin') &&
    !(url.host in ['localhost', '127.0.0.1'])
  if (isOther || isProxied(url)) redirect(repository)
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
${EACH_PROJECT}
eachProject { project ->
  project.buildscript.repositories.all(visit)
  project.repositories.all(visit)
}`
}

/**
 * Returns the start of a script for a single build. It defines `redirectWithToken(repository)`,
 * which makes Gradle send the token preemptively, since a node on loopback never sends a challenge.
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
