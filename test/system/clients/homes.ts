/** The homes and projects of developers whose companies have moved to Aether. */
import { pomOf } from '../../maven/dependencies/poms.ts'

export type Company = {
  /** The server's URL, under the name that the former repository manager had. */
  readonly url: string
  /** The port of a server that answers every request with 502. It plays the HTTP proxy. */
  readonly deadPort: number
  /** Encrypts a password with the master password of the home. */
  readonly encrypt: (password: string) => Promise<string>
  readonly token: string
}

export type Home = {
  /** Files below the home directory. Maven is installed in `maven`, and the project is `app`. */
  readonly files: Record<string, string>
  /** The ID and the path to which the project deploys. */
  readonly target?: readonly [string, string]
  /** Further elements of the POM. */
  readonly xml?: string
  /** The repository that has the project's parent. */
  readonly holder?: string
  /** The answers are yes. Without a terminal, the command must fail with this step instead. */
  readonly step?: RegExp
  /** What the user does if a yes cannot help either. */
  readonly fix?: Record<string, string>
}

export const SETTINGS = '.m2/settings.xml'
const GLOBAL = 'maven/conf/settings.xml'

const tag = (name: string, ...content: string[]) => `<${name}>${content.join('')}</${name}>`
const fields = (name: string, values: object) =>
  tag(name, ...Object.entries(values).map(([key, value]) => tag(key, value)))

export const settings = (...sections: string[]) =>
  `<settings>\n  ${sections.join('\n  ')}\n</settings>\n`
const list = (name: string, entries: string[]) =>
  `<${name}>\n    ${entries.join('\n    ')}\n  </${name}>`
export const servers = (passwords: Record<string, string>) =>
  list(
    'servers',
    Object.entries(passwords).map(([id, password]) =>
      fields('server', { id, username: 'ann', password }),
    ),
  )
export const mirrors = (...each: (readonly [id: string, mirrorOf: string, url: string])[]) =>
  list(
    'mirrors',
    each.map(([id, mirrorOf, url]) => fields('mirror', { id, mirrorOf, url })),
  )
export const proxies = (values: object) =>
  list('proxies', [fields('proxy', { id: 'company', host: '127.0.0.1', ...values })])
export const repositories = (urls: Record<string, string>) =>
  tag('repositories', ...Object.entries(urls).map(([id, url]) => fields('repository', { id, url })))
export const activeProfile = (id: string, ...content: string[]) =>
  `${list('profiles', [tag('profile', tag('id', id), ...content)])}
  ${list('activeProfiles', [tag('activeProfile', id)])}`
export const deployingTo = (id: string, url: string) =>
  tag('distributionManagement', fields('repository', { id, url }))
export const projectWith = (xml: string) => pomOf('com.acme:app:1', { packaging: 'pom', xml })

const OLD = 'old-password'

export const MAVEN_HOMES: Record<string, (company: Company) => Home | Promise<Home>> = {
  'Nexus 3, with other IDs for deploying': ({ url }) => ({
    files: {
      [SETTINGS]: settings(
        servers({ nexus: OLD, 'nexus-releases': OLD }),
        mirrors(['nexus', '*', `${url}/repository/maven-public/`]),
        activeProfile('nexus', repositories({ central: 'http://central' })),
      ),
    },
    target: ['nexus-releases', 'repository/maven-releases'],
    step: /--replace-password/,
  }),
  'Nexus 2, with one ID for everything': ({ url }) => ({
    files: {
      [SETTINGS]: settings(
        servers({ nexus: OLD }),
        mirrors(['nexus', '*', `${url}/nexus/content/groups/public`]),
      ),
    },
    target: ['nexus', 'nexus/content/repositories/releases'],
    step: /--replace-password/,
  }),
  "Artifactory's generated settings": ({ url }) => ({
    files: {
      [SETTINGS]: settings(
        servers({ central: OLD, snapshots: OLD }),
        activeProfile(
          'artifactory',
          repositories({
            central: `${url}/artifactory/maven-public`,
            snapshots: `${url}/artifactory/snapshots`,
          }),
        ),
      ),
    },
    target: ['central', 'artifactory/releases'],
    step: /--replace-password/,
  }),
  'an HTTP proxy': ({ deadPort }) => ({
    files: { [SETTINGS]: settings(proxies({ port: deadPort, nonProxyHosts: '*.wiki.test' })) },
  }),
  'encrypted old passwords': async ({ url, encrypt }) => ({
    files: {
      [SETTINGS]: settings(
        servers({ nexus: await encrypt(OLD) }),
        mirrors(['nexus', '*', `${url}/repository/maven-public`]),
      ),
    },
    step: /--replace-password/,
  }),
  'an encrypted token, and an encrypted old password for deploying': async ({
    encrypt,
    token,
  }) => ({
    files: {
      [SETTINGS]: settings(servers({ aether: await encrypt(token), uploads: await encrypt(OLD) })),
    },
    target: ['uploads', 'repository/releases'],
    step: /to uploads .*--replace-password/s,
  }),
  'several mirrors of other servers, and a repository outside public': ({ url, deadPort }) => ({
    files: {
      [SETTINGS]: settings(
        mirrors(
          ['near', 'central', `http://127.0.0.1:${deadPort}/central`],
          ['partner', 'partner', `http://127.0.0.1:${deadPort}/partner`],
          ['old', '*,!partner', `http://127.0.0.1:${deadPort}/all`],
        ),
      ),
    },
    xml: repositories({ staging: `${url}/repository/staging` }),
    holder: 'staging',
    step: /--replace-mirror/,
  }),
  'a global settings.xml with a proxy and a mirror of central': ({ deadPort }) => ({
    files: {
      [GLOBAL]: settings(
        proxies({ port: deadPort }),
        servers({ old: OLD }),
        mirrors(['old', 'central', `http://127.0.0.1:${deadPort}/central`]),
      ),
    },
  }),
  'a project with its own .mvn/settings.xml': ({ url }) => ({
    files: {
      'app/.mvn/maven.config': '--settings=.mvn/settings.xml\n',
      'app/.mvn/settings.xml': settings(
        servers({ nexus: OLD }),
        mirrors(['nexus', '*', `${url}/repository/maven-public`]),
      ),
    },
    step: / -s .*\.mvn\/maven\.config/,
    fix: { 'app/.mvn/maven.config': '' },
  }),
}

const companyScript = (repository: string) => `allprojects {
  repositories {
    maven {
      ${repository}
      if (it.hasProperty('allowInsecureProtocol')) allowInsecureProtocol = true
    }
  }
}`

export const GRADLE_HOMES: Record<string, (company: Company) => Home> = {
  'an init script for the former server': ({ deadPort }) => ({
    files: { '.gradle/init.gradle': companyScript(`url = 'http://old.test:${deadPort}/all'`) },
  }),
  'an init script with the old password': ({ url }) => ({
    files: {
      '.gradle/init.d/company.gradle': companyScript(`url = '${url}/repository/maven-public'
      credentials { username = 'ann'; password = '${OLD}' }`),
    },
    step: /401.*password .*company\.gradle/s,
    fix: { '.gradle/init.d/company.gradle': '' },
  }),
  'an HTTP proxy': ({ deadPort }) => {
    const proxy = `systemProp.http.proxyHost=127.0.0.1\nsystemProp.http.proxyPort=${deadPort}\n`
    return {
      files: { '.gradle/gradle.properties': proxy },
      step: /502.*add repo\.test to systemProp\.http\.nonProxyHosts/s,
      fix: { '.gradle/gradle.properties': `${proxy}systemProp.http.nonProxyHosts=repo.test\n` },
    }
  },
}
