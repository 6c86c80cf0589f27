/** Settings snippets for Maven and its wrapper. */
import { shellWord } from '../shell-word.ts'
import { PARALLEL_PROFILE, parallelProfileLines } from './maven-parallel.ts'
import { ALL_EXTERNAL, type BuildAccess, element, type SetupSnippet, xmlText } from './snippet.ts'

/** This server, as a `settings.xml` refers to it. */
export type MavenServer = { readonly id: string; readonly baseUrl: string }

/** Reference to the token's environment variable, which Maven expands. */
export const TOKEN_FROM_VARIABLE = `\${env.AETHER_TOKEN}`

/**
 * Returns the id of the server's mirror, through which Maven reads. Maven caches one version list
 * for each id, so a deploy with the same id would replace the list of `public` with its own. The
 * profile keeps the deploy id, because Maven 3.10 then sends that id's token only to this server.
 */
export function mirrorIdOf(id: string): string {
  return `${id}-public`
}

export function mavenSnippets(access: BuildAccess): readonly SetupSnippet[] {
  const wrapper = access.proxies.hasCentral ? [wrapperVariables(access)] : []
  return [settingsXml(access), pomXml(access), ...wrapper]
}

/** Returns a `<server>` element. The user name is arbitrary, and `password` is not escaped. */
export function serverLines(id: string, password: string): readonly string[] {
  const login = ['<username>token</username>', `<password>${password}</password>`]
  return element('server', [idLine(id), ...login])
}

/**
 * Returns a `<profile>` that lists the server twice, because Maven looks for plugins only in plugin
 * repositories.
 */
export function profileLines(server: MavenServer): readonly string[] {
  const source = [
    idLine(server.id),
    urlLine(server),
    '<releases><enabled>true</enabled></releases>',
    '<snapshots><enabled>true</enabled></snapshots>',
  ]
  return element('profile', [
    idLine(server.id),
    ...element('repositories', element('repository', source)),
    ...element('pluginRepositories', element('pluginRepository', source)),
  ])
}

export function activeProfileLine(id: string): string {
  return `<activeProfile>${xmlText(id)}</activeProfile>`
}

/**
 * Returns the `<mirrorOf>` value for the `wanted` repositories. It always covers the server's own
 * id, which `external:*` omits on localhost. See `mirrorIdOf`.
 */
export function mirrorOfFor(server: MavenServer, wanted: string | undefined): string {
  if (wanted === undefined) return server.id
  const names = wanted.split(',').map((name) => name.trim())
  const covering = ['*', server.id, ...(isExternalUrl(server.baseUrl) ? [ALL_EXTERNAL] : [])]
  return covering.some((name) => names.includes(name)) ? wanted : [...names, server.id].join(',')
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
  return mirrorLinesAt(`${server.baseUrl}/repository/${repository}`, server.id, mirrorOf)
}

/** Returns a `<mirror>`. Since 3.8.1, Maven blocks plain HTTP unless a mirror allows it. */
export function mirrorLinesAt(url: string, id: string, mirrorOf: string): readonly string[] {
  return element('mirror', [
    idLine(id),
    `<mirrorOf>${xmlText(mirrorOf)}</mirrorOf>`,
    `<url>${xmlText(url)}</url>`,
    ...(SECURE_FOR_MAVEN.test(url) ? [] : ['<blocked>false</blocked>']),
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
  return `<url>${xmlText(baseUrl)}/repository/${repository}</url>`
}

function idLine(id: string): string {
  return `<id>${xmlText(id)}</id>`
}

function pomXml(server: MavenServer): SetupSnippet {
  const id = idLine(server.id)
  const lines = element('distributionManagement', [
    ...element('repository', [id, urlLine(server, 'releases')]),
    ...element('snapshotRepository', [id, urlLine(server, 'snapshots')]),
  ])
  return { file: 'pom.xml', purpose: 'for mvn deploy', text: lines.join('\n'), kind: 'essential' }
}

function settingsXml(access: BuildAccess): SetupSnippet {
  const { id, mayDeploy, token = TOKEN_FROM_VARIABLE, proxies, isParallel } = access
  const wanted = access.mirrorOf ?? (proxies.hasCentral ? ALL_EXTERNAL : undefined)
  const mirrorId = mirrorIdOf(id)
  const mirror = mirrorLines({ ...access, id: mirrorId }, mirrorOfFor(access, wanted))
  const logins = [id, mirrorId].flatMap((each) => serverLines(each, token))
  const hint = wanted === ALL_EXTERNAL ? [MIRROR_HINT] : []
  const parallelProfile = isParallel ? parallelProfileLines() : []
  const activeIds = isParallel ? [id, PARALLEL_PROFILE] : [id]
  const lines = element('settings', [
    ...(mayDeploy ? [] : element('servers', logins)),
    ...element('mirrors', [...hint, ...mirror]),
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
