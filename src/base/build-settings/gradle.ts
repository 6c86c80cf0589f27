/** Settings snippets for Gradle and its wrapper, in Groovy and in Kotlin. */
import { gradleInitScript } from './gradle-init-script.ts'
import { type BuildAccess, block, type SetupSnippet, urlLiteral } from './snippet.ts'

export type GradleTool = 'gradle' | 'gradle-kotlin'

/** The script object from which properties are read. */
type Owner = 'project' | 'settings'

type Dialect = {
  readonly extension: string
  /** The keyword that declares a local constant. */
  readonly constant: string
  readonly remoteCache: string
  /** Returns the name of a boolean property in this dialect. */
  readonly flag: (name: string) => string
  readonly uri: (text: string) => string
  /** Returns a conditional expression. */
  readonly either: (condition: string, yes: string, no: string) => string
  /** Returns an expression that reads the token from `property`, or else from `AETHER_TOKEN`. */
  readonly token: (owner: Owner, property: string) => string
}

const TOKEN_FROM_ENVIRONMENT = 'System.getenv("AETHER_TOKEN")'

export const DIALECTS: Readonly<Record<GradleTool, Dialect>> = {
  gradle: {
    extension: '.gradle',
    constant: 'def',
    remoteCache: 'remote(HttpBuildCache)',
    flag: (name) => name.charAt(0).toLowerCase() + name.slice(1),
    uri: (text) => text,
    either: (condition, yes, no) => `${condition} ? ${yes} : ${no}`,
    // Gradle before 7.4 rejects `providers` at configuration time. With isolated projects,
    // `hasProperty` fails when it goes on to the parent project.
    token: (owner, name) =>
      `${owner}.ext.has("${name}") ? ${owner}.ext.${name} : ${TOKEN_FROM_ENVIRONMENT}`,
  },
  'gradle-kotlin': {
    extension: '.gradle.kts',
    constant: 'val',
    remoteCache: 'remote<HttpBuildCache>',
    flag: (name) => `is${name}`,
    uri: (text) => `uri(${text})`,
    either: (condition, yes, no) => `if (${condition}) ${yes} else ${no}`,
    token: (_, name) => `providers.gradleProperty("${name}").orNull ?: ${TOKEN_FROM_ENVIRONMENT}`,
  },
}

export function gradleSnippets(tool: GradleTool, access: BuildAccess): readonly SetupSnippet[] {
  const { token, mirrorOf, proxies } = access
  const dialect = DIALECTS[tool]
  const redirectsRepositories = proxies.hasCentral || mirrorOf !== undefined
  return [
    ...(token === undefined ? [] : [userProperties(access.id, token)]),
    ...(redirectsRepositories ? [initScript(access)] : []),
    buildScript(dialect, access),
    settingsScript(dialect, access),
    ...wrapperSettings(access),
  ]
}

/** Returns the properties that `credentials(PasswordCredentials)` reads for the repository `id`. */
export function gradleLogin(id: string, token: string): Readonly<Record<string, string>> {
  return { [`${id}Username`]: 'token', [`${id}Password`]: token }
}

type Location = {
  readonly url: string
  /** A script expression that is appended to the URL. */
  readonly rest?: string
  readonly id: string
  readonly needsToken: boolean
  readonly owner: Owner
}

/** Returns the URL and credential lines, which are the same for a repository and a build cache. */
export function locationLines(dialect: Dialect, location: Location): readonly string[] {
  const { url, rest, id, needsToken, owner } = location
  const login = ['username = "token"', `password = ${dialect.token(owner, `${id}Password`)}`]
  const urlExpression = rest === undefined ? urlLiteral(url) : `${urlLiteral(url)} + ${rest}`
  return [
    `url = ${dialect.uri(urlExpression)}`,
    ...(url.startsWith('https:') ? [] : [`${dialect.flag('AllowInsecureProtocol')} = true`]),
    ...(needsToken ? block('credentials', login) : []),
  ]
}

export function publicRepositoryLines(
  dialect: Dialect,
  { id, baseUrl, mayRead }: BuildAccess,
  owner: Owner,
) {
  const url = `${baseUrl}/repository/public`
  return block('maven', locationLines(dialect, { url, id, needsToken: !mayRead, owner }))
}

/**
 * Returns the build script snippet. It picks the target by version, because Gradle publishes both
 * snapshots and releases to every listed repository.
 */
function buildScript(dialect: Dialect, access: BuildAccess): SetupSnippet {
  const { id, baseUrl, mayDeploy } = access
  const isSnapshot = 'version.toString().endsWith("SNAPSHOT")'
  const location = { url: `${baseUrl}/repository/`, rest: 'target', id, needsToken: !mayDeploy }
  const target = block('maven', [
    `${dialect.constant} target = ${dialect.either(isSnapshot, '"snapshots"', '"releases"')}`,
    ...locationLines(dialect, { ...location, owner: 'project' }),
  ])
  const lines = [
    ...block('repositories', publicRepositoryLines(dialect, access, 'project')),
    ...block('publishing', block('repositories', target)),
  ]
  const purpose = 'after applying the maven-publish plugin and setting the version'
  return { file: `build${dialect.extension}`, purpose, text: lines.join('\n'), kind: 'essential' }
}

function settingsScript(dialect: Dialect, access: BuildAccess): SetupSnippet {
  const sources = [...publicRepositoryLines(dialect, access, 'settings'), 'gradlePluginPortal()']
  const text = block('pluginManagement', block('repositories', sources)).join('\n')
  const purpose = 'at the top, to resolve plugins from this server'
  return { file: `settings${dialect.extension}`, purpose, text, kind: 'optional' }
}

function userProperties(id: string, token: string): SetupSnippet {
  const lines = Object.entries(gradleLogin(id, token)).map(([key, value]) => `${key}=${value}`)
  const file = '~/.gradle/gradle.properties'
  return { file, purpose: 'for all your builds', text: lines.join('\n'), kind: 'user' }
}

function initScript({ id, baseUrl, mirrorOf, proxies }: BuildAccess): SetupSnippet {
  const redirectsAll = mirrorOf !== 'central'
  const urls = proxies.digests ?? proxies.urls
  const text = gradleInitScript({ id, baseUrl, urls, redirectsAll })
  const purpose = `to redirect ${redirectsAll ? 'all remote repositories' : 'mavenCentral()'} to this server`
  return { file: `~/.gradle/init.d/${id}.gradle`, purpose, text, kind: 'user' }
}

/**
 * Returns the wrapper snippets. The password is not stored in a file, because the wrapper would
 * send it to any project's distribution server.
 */
function wrapperSettings({ baseUrl, mayRead }: BuildAccess): readonly SetupSnippet[] {
  const address = {
    file: 'gradle/wrapper/gradle-wrapper.properties',
    purpose:
      'to download Gradle through Aether. First add a proxy repository named gradle. As its URL, use the current distributionUrl without the file name. Then fill in your Gradle version below',
    text: `distributionUrl=${baseUrl}/repository/gradle/gradle-9.3.1-bin.zip`,
    kind: 'optional',
  } as const
  const download = {
    file: 'Shell',
    purpose: 'run once per Gradle version, so that gradlew can download Gradle',
    text: 'GRADLE_OPTS="-Dgradle.wrapperUser=token -Dgradle.wrapperPassword=$AETHER_TOKEN" ./gradlew --version',
    kind: 'optional',
  } as const
  return mayRead ? [address] : [address, download]
}
