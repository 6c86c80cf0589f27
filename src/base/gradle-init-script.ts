export type InitScriptOptions = {
  /** Its token is `<id>Password` in the user's `gradle.properties`, or else `AETHER_TOKEN`. */
  readonly id: string
  readonly baseUrl: string
  /** The servers besides Maven Central whose files `public` has. */
  readonly urls: readonly string[]
  /** Also replaces all other repositories on other machines, but for the plugin portal. */
  readonly isForAll: boolean
}

/** The first line of the script, by which `aether login` knows its own file. */
export const INIT_SCRIPT_TITLE = '// Gets Maven Central from Aether, so that its blocks hold.'

/** Gradle knows the address of Maven Central, and writes it with a slash at the end. */
const CENTRAL_URL = "ArtifactRepositoryContainer.MAVEN_CENTRAL_URL - ~'/$'"

/**
 * An init script that points the repositories of all builds at `public`, if that has their files.
 * They keep their order and their filters.
 */
export function gradleInitScript({ id, baseUrl, urls, isForAll }: InitScriptOptions): string {
  return `${INIT_SCRIPT_TITLE}
def aether = new URI(${quoted(`${baseUrl}/repository/public`)})
def proxied = [${[CENTRAL_URL, ...urls.map(quoted)].join(', ')}]
def all = ${isForAll} // true: every remote repository but the plugin portal
def login = new Properties()
def file = new File(gradle.gradleUserHomeDir, 'gradle.properties')
if (file.exists()) file.withInputStream { login.load(it) }
def token = login['${id}Password'] ?: System.getenv('AETHER_TOKEN')
def redirect = { repository ->
  def url = repository instanceof MavenArtifactRepository ? repository.url : null
  if (!url?.host || url.authority == aether.authority) return
  def isOther = all && !repository.name.startsWith('Gradle Central Plugin') &&
    !(url.host in ['localhost', '127.0.0.1'])
  if (!isOther && !proxied.contains(url.toString().replaceAll('/+$', ''))) return
  repository.url = aether
  if (repository.hasProperty('allowInsecureProtocol')) repository.allowInsecureProtocol = true
  if (token) repository.credentials { username = 'token'; password = token }
}
if (gradle.respondsTo('beforeSettings')) gradle.beforeSettings { settings ->
  settings.buildscript.repositories.all(redirect)
  settings.pluginManagement.repositories.all(redirect)
}
settingsEvaluated { settings ->
  def plugins = settings.pluginManagement.repositories
  if (plugins.isEmpty()) plugins.gradlePluginPortal()
  plugins.all(redirect)
  if (settings.hasProperty('dependencyResolutionManagement')) {
    settings.dependencyResolutionManagement.repositories.all(redirect)
  }
}
allprojects { project ->
  project.buildscript.repositories.all(redirect)
  project.repositories.all(redirect)
}`
}

/** A string of Groovy, in ASCII. */
function quoted(url: string): string {
  const escaped = url
    .replace(/['\\]/g, '\\$&')
    .replace(/[^ -~]+/gu, (text) => encodeURI(text.toWellFormed()))
  return `'${escaped}'`
}
