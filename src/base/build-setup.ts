/** What connects a build to Aether, as the start prints it and the console shows it. */

export type BuildAccess = {
  /** Where builds reach the node. */
  readonly baseUrl: string
  /** What builds may do without a token. For the rest the snippets have credentials. */
  readonly mayRead: boolean
  readonly mayDeploy: boolean
  /** The token itself, instead of the variable `AETHER_TOKEN`. */
  readonly token?: string
}

export type SetupSnippet = {
  readonly file: string
  readonly purpose: string
  readonly text: string
}

export function setupSnippets(access: BuildAccess) {
  return { settings: settingsXml(access), pom: pomXml(access), gradle: buildGradle(access) }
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

function settingsXml({ baseUrl, mayDeploy, token }: BuildAccess): SetupSnippet {
  // Maven looks for plugins only in plugin repositories.
  const source = `
        <id>aether</id>
        <url>${baseUrl}/repository/public</url>
        <releases><enabled>true</enabled></releases>
        <snapshots><enabled>true</enabled></snapshots>`
  const text = `${mayDeploy ? '' : mavenCredentials(token)}${mavenMirror(baseUrl)}<profiles>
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
  const purpose = `for builds that ${mayDeploy ? 'resolve' : 'deploy here or resolve'} from here`
  return { file: 'settings.xml', purpose, text }
}

/** Any user name works. Maven replaces the variable itself. */
function mavenCredentials(token = `\${env.AETHER_TOKEN}`): string {
  return `<servers>
  <server>
    <id>aether</id>
    <username>token</username>
    <password>${token}</password>
  </server>
</servers>
`
}

/** For Maven every other name means another machine, even `127.0.0.2` and `[::1]`. */
const SECURE_FOR_MAVEN = /^(?:https:|http:\/\/(?:localhost|127\.0\.0\.1)(?:[:/]|$))/i

/**
 * Since 3.8.1 Maven refuses plain HTTP to other machines, unless a mirror for exactly this
 * repository allows it.
 */
function mavenMirror(baseUrl: string): string {
  if (SECURE_FOR_MAVEN.test(baseUrl)) return ''
  return `<mirrors>
  <mirror>
    <id>aether</id>
    <mirrorOf>aether</mirrorOf>
    <url>${baseUrl}/repository/public</url>
    <blocked>false</blocked>
  </mirror>
</mirrors>
`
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
