import { DEFAULT_SERVER } from '../../base/default-server.ts'
import type { Principal } from '../../slice/index.ts'

export type Welcome = {
  /** Where the reader reaches the repository. */
  readonly baseUrl: string
  /** The reader without a token. What this principal may not do is shown with a token. */
  readonly anonymous: Principal
  /** The administrator's new token, if there is one to show. */
  readonly freshToken?: string | undefined
  /** The node's address for a reader on the same machine, who can run the program. */
  readonly homeUrl?: string
  /** How that reader calls the program. */
  readonly command?: string | undefined
}

/** The start page: everything needed to use the repository, ready to paste. */
export function welcome({ baseUrl, anonymous, freshToken, homeUrl, command }: Welcome): string {
  const needsToken = !anonymous.may('deploy')
  return `${[
    `Aether is up at ${baseUrl}`,
    ...(freshToken === undefined ? [] : ['', adminToken(freshToken)]),
    ...(needsToken
      ? ['', 'The following configuration reads the token from the variable AETHER_TOKEN.']
      : []),
    '',
    deploySnippet(baseUrl),
    '',
    resolveSnippet(baseUrl, needsToken),
    '',
    gradleSnippet(baseUrl, anonymous),
    '',
    ...(homeUrl === undefined ? [] : [deployCommand(homeUrl, command)]),
    uploadCommand(baseUrl, needsToken),
    ...(homeUrl === undefined ? [] : ['', centralCommand(homeUrl, command)]),
  ].join('\n')}\n`
}

export type Snippet = { readonly file: string; readonly purpose: string; readonly text: string }

/** What to paste into each file of a build, without the indentation of the text above. */
export function snippetsOf({
  baseUrl,
  anonymous,
}: Pick<Welcome, 'baseUrl' | 'anonymous'>): readonly Snippet[] {
  const all = [
    resolveSnippet(baseUrl, !anonymous.may('deploy')),
    deploySnippet(baseUrl),
    gradleSnippet(baseUrl, anonymous),
  ]
  return all.map((snippet) => {
    const [, file = '', purpose = '', text = ''] = /^(.*?), (.*):\n(.*)$/s.exec(snippet) ?? []
    return { file, purpose, text: text.replace(/^ {4}/gm, '') }
  })
}

function adminToken(token: string): string {
  return `The administrator's token, shown this once and kept only as a digest:\n    ${token}`
}

function deploySnippet(baseUrl: string): string {
  return `pom.xml, for mvn deploy:
    <distributionManagement>
      <repository>
        <id>aether</id>
        <url>${baseUrl}/repository/releases</url>
      </repository>
      <snapshotRepository>
        <id>aether</id>
        <url>${baseUrl}/repository/snapshots</url>
      </snapshotRepository>
    </distributionManagement>`
}

function resolveSnippet(baseUrl: string, needsToken: boolean): string {
  const purpose = needsToken ? 'that deploy here or resolve' : 'that resolve'
  // Maven looks for plugins only in plugin repositories.
  const source = `
            <id>aether</id>
            <url>${baseUrl}/repository/public</url>
            <releases><enabled>true</enabled></releases>
            <snapshots><enabled>true</enabled></snapshots>`
  return `settings.xml, for builds ${purpose} from here:${needsToken ? MAVEN_CREDENTIALS : ''}${mavenMirror(baseUrl)}
    <profiles>
      <profile>
        <id>aether</id>
        <repositories>
          <repository>${source}
          </repository>
        </repositories>
        <pluginRepositories>
          <pluginRepository>${source}
          </pluginRepository>
        </pluginRepositories>
      </profile>
    </profiles>
    <activeProfiles><activeProfile>aether</activeProfile></activeProfiles>`
}

/** Any user name works. Maven replaces the variable itself. */
const MAVEN_CREDENTIALS = `
    <servers>
      <server>
        <id>aether</id>
        <username>token</username>
        <password>\${env.AETHER_TOKEN}</password>
      </server>
    </servers>`

/** For Maven every other name means another machine, even `127.0.0.2` and `[::1]`. */
const MAVEN_LOCAL_NAMES = ['localhost', '127.0.0.1']

/**
 * Since 3.8.1 Maven refuses plain HTTP to other machines, unless a mirror for exactly this
 * repository allows it.
 */
function mavenMirror(baseUrl: string): string {
  const { protocol, hostname } = new URL(baseUrl)
  if (protocol === 'https:' || MAVEN_LOCAL_NAMES.includes(hostname)) return ''
  return `
    <mirrors>
      <mirror>
        <id>aether</id>
        <mirrorOf>aether</mirrorOf>
        <url>${baseUrl}/repository/public</url>
        <blocked>false</blocked>
      </mirror>
    </mirrors>`
}

function gradleSnippet(baseUrl: string, anonymous: Principal): string {
  const insecure = baseUrl.startsWith('https:') ? '' : '; allowInsecureProtocol = true'
  const repository = (name: string, isOpen: boolean) =>
    `maven { url = "${baseUrl}/repository/${name}"${insecure}${isOpen ? '' : GRADLE_CREDENTIALS} }`
  return `build.gradle, with the version set above this:
    repositories { ${repository('public', anonymous.may('read'))} }
    publishing { repositories { ${repository(GRADLE_TARGET, anonymous.may('deploy'))} } }`
}

/** Gradle has one list of repositories for both kinds of versions, and publishes to all of them. */
const GRADLE_TARGET = `\${version.toString().endsWith('SNAPSHOT') ? 'snapshots' : 'releases'}`

const GRADLE_CREDENTIALS = `
      credentials { username = 'token'; password = System.getenv('AETHER_TOKEN') }`

function deployCommand(homeUrl: string, command = 'aether'): string {
  return `Or:  ${command} deploy my-app.jar${serverFlag(homeUrl)}`
}

function centralCommand(homeUrl: string, command = 'aether'): string {
  return `To get everything else from here too, that of Maven Central:\n    ${command} repo add central${serverFlag(homeUrl)}`
}

function serverFlag(homeUrl: string): string {
  return homeUrl === DEFAULT_SERVER ? '' : ` --server ${homeUrl}`
}

function uploadCommand(baseUrl: string, needsToken: boolean): string {
  const user = needsToken ? ' -u "token:$AETHER_TOKEN"' : ''
  return `Or:  curl${user} -T my-app.jar ${baseUrl}/repository/releases/…`
}
