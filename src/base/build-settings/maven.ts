/** Settings snippets for Maven and its wrapper. */
import { shellWord } from '../shell-word.ts'
import { PARALLEL_PROFILE, parallelProfileLines } from './maven-parallel.ts'
import { ALL_EXTERNAL, type BuildAccess, element, type SetupSnippet } from './snippet.ts'

/** This server, as a `settings.xml` refers to it. */
export type MavenServer = { readonly id: string; readonly baseUrl: string }

/** Reference to the token's environment variable, which Maven expands. */
export const TOKEN_FROM_VARIABLE = `\${env.AETHER_TOKEN}`

export function mavenSnippets(access: BuildAccess): readonly SetupSnippet[] {
  const wrapper = access.proxies.hasCentral ? [wrapperVariables(access)] : []
  return [settingsXml(access), pomXml(access), ...wrapper]
}

/** Returns a `<server>` element. The user name is arbitrary, and `password` is not escaped. */
export function serverLines(id: string, password: string): readonly string[] {
  const login = ['<username>token</username>', `<password>${password}</password>`]
  return element('server', [`<id>${id}</id>`, ...login])
}

/**
 * Returns a `<profile>` that lists the server twice, because Maven looks for plugins only in plugin
 * repositories.
 */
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

export function activeProfileLine(id: string): string {
  return `<activeProfile>${id}</activeProfile>`
}

/**
 * Returns the `<mirrorOf>` value for the `wanted` repositories, or undefined if no mirror is
 * needed. Since 3.8.1, Maven blocks plain HTTP to remote hosts unless a mirror of that repository
 * allows it, so the value for such a server also covers the server's own id. So does `external:*`
 * for a server on localhost: if that remains a second repository, Maven 4 takes valid POMs for
 * invalid, and omits their dependencies.
 */
export function mirrorOfFor(server: MavenServer, wanted: string | undefined): string | undefined {
  const names = wanted?.split(',').map((name) => name.trim()) ?? []
  const needsOwnId = names.includes(ALL_EXTERNAL)
    ? !isExternalUrl(server.baseUrl)
    : !SECURE_FOR_MAVEN.test(server.baseUrl)
  const isCovered = names.includes('*') || names.includes(server.id)
  return needsOwnId && !isCovered ? [...names, server.id].join(',') : wanted
}

/** Reports whether `external:*` matches a repository with this URL. */
export function isExternalUrl(url: string): boolean {
  return !/^(?:file:|\w+:\/\/(?:localhost|127\.0\.0\.1)(?:[:/]|$))/i.test(url)
}

export function mirrorLines(
  server: MavenServer,
  mirrorOf: string,
  repository = 'public',
): readonly string[] {
  return element('mirror', [
    `<id>${server.id}</id>`,
    `<mirrorOf>${mirrorOf}</mirrorOf>`,
    urlLine(server, repository),
    ...(SECURE_FOR_MAVEN.test(server.baseUrl) ? [] : ['<blocked>false</blocked>']),
  ])
}

/**
 * Returns the flag that makes `mvn deploy` use another URL. It includes the layout, which the
 * deploy plugin of Maven 3.8 requires and newer versions accept with a warning.
 */
export function deployFlag(
  { id, url }: { readonly id: string; readonly url: string },
  property = 'altDeploymentRepository',
): string {
  return `-D${property}=${id}::default::${url}`
}

/**
 * Matches the URLs that Maven does not block. Any other host counts as remote, even `127.0.0.2` and
 * `[::1]`.
 */
const SECURE_FOR_MAVEN = /^(?:https:|http:\/\/(?:localhost|127\.0\.0\.1)(?:[:/]|$))/i

function urlLine({ baseUrl }: MavenServer, repository = 'public'): string {
  const escaped = baseUrl.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
  return `<url>${escaped}/repository/${repository}</url>`
}

function pomXml(server: MavenServer): SetupSnippet {
  const id = `<id>${server.id}</id>`
  const lines = element('distributionManagement', [
    ...element('repository', [id, urlLine(server, 'releases')]),
    ...element('snapshotRepository', [id, urlLine(server, 'snapshots')]),
  ])
  return { file: 'pom.xml', purpose: 'for mvn deploy', text: lines.join('\n'), kind: 'essential' }
}

function settingsXml(access: BuildAccess): SetupSnippet {
  const { id, mayDeploy, token = TOKEN_FROM_VARIABLE, proxies, isParallel } = access
  const wanted = access.mirrorOf ?? (proxies.hasCentral ? ALL_EXTERNAL : undefined)
  const mirrorOf = mirrorOfFor(access, wanted)
  const hint = wanted === ALL_EXTERNAL ? [MIRROR_HINT] : []
  const parallelProfile = isParallel ? parallelProfileLines() : []
  const activeIds = isParallel ? [id, PARALLEL_PROFILE] : [id]
  const lines = element('settings', [
    ...(mayDeploy ? [] : element('servers', serverLines(id, token))),
    ...(mirrorOf ? element('mirrors', [...hint, ...mirrorLines(access, mirrorOf)]) : []),
    ...element('profiles', [...parallelProfile, ...profileLines(access)]),
    ...element('activeProfiles', activeIds.map(activeProfileLine)),
  ])
  const purpose = 'for libraries, plugins and snapshots (merge it into your existing file)'
  return { file: '~/.m2/settings.xml', purpose, text: lines.join('\n'), kind: 'user' }
}

const MIRROR_HINT =
  '<!-- Remove older mirrors. Each repository of a build needs a proxy on this server. -->'

/**
 * Returns the wrapper's variables. They must be set together, because the wrapper sends its
 * password to whichever server it downloads from.
 */
function wrapperVariables({ baseUrl, mayRead }: BuildAccess): SetupSnippet {
  const lines = [
    `export MVNW_REPOURL=${shellWord(`${baseUrl}/repository/public`)}`,
    ...(mayRead ? [] : ['export MVNW_USERNAME=token MVNW_PASSWORD="$AETHER_TOKEN"']),
  ]
  const purpose = 'so that mvnw downloads Maven from this server'
  return { file: 'Shell', purpose, text: lines.join('\n'), kind: 'optional' }
}
