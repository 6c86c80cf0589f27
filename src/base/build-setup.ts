/** What connects a build to Aether: for the start page, the console and `aether login`. */
import { gradleInitScript } from './gradle-init-script.ts'

/** The proxy repositories in `public` that a user may read, and that serve all their server has. */
export type PublicProxies = {
  /** Whether one of them is that of Maven Central. */
  readonly hasCentral: boolean
  /** The addresses of their servers. */
  readonly urls: readonly string[]
}

export const NO_PROXIES: PublicProxies = { hasCentral: false, urls: [] }

export type BuildAccess = {
  /** Where builds reach the node. */
  readonly baseUrl: string
  /** What builds may do without a token. For the rest the snippets have credentials. */
  readonly mayRead: boolean
  readonly mayDeploy: boolean
  /** The token itself, instead of the variable `AETHER_TOKEN`. */
  readonly token?: string
  readonly proxies: PublicProxies
}

export type SetupSnippet = {
  readonly file: string
  readonly purpose: string
  readonly text: string
}

/** The server in a `settings.xml`. */
export type MavenServer = { readonly id: string; readonly baseUrl: string }

/** Maven's name for all repositories on other machines. */
export const ALL_EXTERNAL = 'external:*'

/** `gradleInit` is there only if builds can get Maven Central from here. */
export function setupSnippets(access: BuildAccess) {
  return {
    settings: settingsXml(access),
    pom: pomXml(access),
    gradle: buildGradle(access),
    gradleInit: access.proxies.hasCentral ? initGradle(access) : undefined,
  }
}

/** Any user name works. `password` is written as it is. */
export function serverLines(id: string, password: string): readonly string[] {
  const login = ['<username>token</username>', `<password>${password}</password>`]
  return element('server', [`<id>${id}</id>`, ...login])
}

/** Maven looks for plugins only in plugin repositories. */
export function profileLines(server: MavenServer): readonly string[] {
  const source = [
    `<id>${server.id}</id>`,
    urlLine(server),
    '<releases><enabled>true</enabled></releases>',
    '<snapshots><enabled>true</enabled></snapshots>',
  ]
  return element('profile', [
    `<id>${server.id}</id>`,
    ...element('repositories', element('repository', source)),
    ...element('pluginRepositories', element('pluginRepository', source)),
  ])
}

/**
 * The `<mirrorOf>` for the `wanted` repositories; undefined when no mirror is needed. Since 3.8.1
 * Maven refuses plain HTTP to other machines, unless a mirror of that repository allows it.
 */
export function mirrorOfFor(server: MavenServer, wanted: string | undefined): string | undefined {
  if (SECURE_FOR_MAVEN.test(server.baseUrl)) return wanted
  const names = wanted?.split(',') ?? []
  const isCovered = names.some((name) => ['*', ALL_EXTERNAL, server.id].includes(name.trim()))
  return isCovered ? wanted : [...names, server.id].join(',')
}

export function mirrorLines(server: MavenServer, mirrorOf: string): readonly string[] {
  return element('mirror', [
    `<id>${server.id}</id>`,
    `<mirrorOf>${mirrorOf}</mirrorOf>`,
    urlLine(server),
    ...(SECURE_FOR_MAVEN.test(server.baseUrl) ? [] : ['<blocked>false</blocked>']),
  ])
}

export function element(name: string, lines: readonly string[]): readonly string[] {
  return [`<${name}>`, ...lines.map((line) => `  ${line}`), `</${name}>`]
}

/** For Maven every other name means another machine, even `127.0.0.2` and `[::1]`. */
const SECURE_FOR_MAVEN = /^(?:https:|http:\/\/(?:localhost|127\.0\.0\.1)(?:[:/]|$))/i

function urlLine({ baseUrl }: MavenServer): string {
  return `<url>${baseUrl.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}/repository/public</url>`
}

function pomXml({ baseUrl }: BuildAccess): SetupSnippet {
  const text = `<distributionManagement>
  <repository>
    <id>aether</id>
    <url>${baseUrl}/repository/releases</url>
  </repository>
  <snapshotRepository>
    <id>aether</id>
    <url>${baseUrl}/repository/snapshots</url>
  </snapshotRepository>
</distributionManagement>`
  return { file: 'pom.xml', purpose: 'for mvn deploy', text }
}

function settingsXml({ baseUrl, mayDeploy, token, proxies }: BuildAccess): SetupSnippet {
  const server = { id: 'aether', baseUrl }
  const mirrorOf = mirrorOfFor(server, proxies.hasCentral ? 'central' : undefined)
  const offer = proxies.hasCentral ? [MIRROR_OFFER] : []
  // Maven replaces the variable itself.
  const password = token ?? `\${env.AETHER_TOKEN}`
  const lines = [
    ...(mayDeploy ? [] : element('servers', serverLines(server.id, password))),
    ...(mirrorOf ? element('mirrors', [...offer, ...mirrorLines(server, mirrorOf)]) : []),
    ...element('profiles', profileLines(server)),
    '<activeProfiles><activeProfile>aether</activeProfile></activeProfiles>',
  ]
  const purpose = `for builds that ${mayDeploy ? 'resolve' : 'deploy here or resolve'} from here`
  return { file: 'settings.xml', purpose, text: lines.join('\n') }
}

const MIRROR_OFFER = `<!-- Remove older mirrors. With a mirrorOf of ${ALL_EXTERNAL} Maven asks no other server. -->`

function initGradle({ baseUrl, proxies }: BuildAccess): SetupSnippet {
  const text = gradleInitScript({ id: 'aether', baseUrl, urls: proxies.urls, isForAll: false })
  const purpose = 'saved as ~/.gradle/init.d/aether.gradle, so that mavenCentral() comes from here'
  return { file: 'init.gradle', purpose, text }
}

function buildGradle({ baseUrl, mayRead, mayDeploy }: BuildAccess): SetupSnippet {
  const insecure = baseUrl.startsWith('https:') ? '' : '; allowInsecureProtocol = true'
  const repository = (name: string, isOpen: boolean) =>
    `maven { url = "${baseUrl}/repository/${name}"${insecure}${isOpen ? '' : GRADLE_CREDENTIALS} }`
  const text = `repositories { ${repository('public', mayRead)} }
publishing { repositories { ${repository(GRADLE_TARGET, mayDeploy)} } }`
  return { file: 'build.gradle', purpose: 'with the version set above this', text }
}

/** Gradle has one list of repositories for both kinds of versions, and publishes to all of them. */
const GRADLE_TARGET = `\${version.toString().endsWith('SNAPSHOT') ? 'snapshots' : 'releases'}`

const GRADLE_CREDENTIALS = `
  credentials { username = 'token'; password = System.getenv('AETHER_TOKEN') }`
