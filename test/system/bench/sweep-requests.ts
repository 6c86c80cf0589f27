/** The requests and the console pages of the sweep. `{stage}` stands for a stage's id. */
import { artifactAt, LARGE } from './console-data.ts'

const CORE = `${LARGE.groupId}:${LARGE.artifactId}`
const SERVICE = artifactAt(11)
const SERVICE_PATH = `${SERVICE.groupId}/${SERVICE.artifactId}`
const JAR = 'com/acme/base/core/1.2/core-1.2.jar'

/** The values of required parameters. A key is a parameter's name, or a path's word and a name. */
const PARAMETERS = {
  artifact: CORE,
  version: '1.2',
  q: 'billing',
  text: 'billing',
  target: CORE,
  subject: 'user:user1',
  action: 'read',
  repository: 'releases',
  path: JAR,
  entry: 'com/acme/base/Core.class',
  className: `com.acme.team11.${SERVICE.className}`,
  classNames: 'com.acme.base.Core',
  blueprint: 'shop',
  site: 'site',
  source: 'http://127.0.0.1:1',
  refuse: 'critical',
  'blueprints name': 'shop',
  'services name': 'artifact-repo',
  'advisory name': 'GHSA-1',
  'test-upstream name': 'central',
  'preview-repository name': 'hosted4',
  'preview-refusal repository': 'central',
  'explain artifact': 'org.library1:library1:1.0',
  'source artifact': 'org.library1:library1:1.0',
  'library artifact': 'org.library3:library3',
  'stage id': '{stage}',
  'stages id': '{stage}',
  'outside-releases id': '{stage}',
}

/** These need a body, an optional parameter, a user, or a service that does not run. */
const UNSUITED =
  /\/(?:me\/tokens|call|routes\/test|check-jar|compare-jars?|caches)$|\/services\/(?!artifact-repo|\{)/

/** Returns the path and query of a GET operation, unless a required parameter has no value here. */
export function requestOf({ path, parameters = [] }): string | undefined {
  if (UNSUITED.test(path)) return undefined
  const query = []
  let filled = path
  for (const { name, in: place } of parameters.filter(({ required }) => required)) {
    const keys = [
      ...path
        .split('/')
        .reverse()
        .map((word) => `${word} ${name}`),
      name,
    ]
    const value = PARAMETERS[keys.find((key) => key in PARAMETERS)]
    if (value === undefined) return undefined
    if (place === 'path') filled = filled.replace(`{${name}}`, value)
    else query.push(`${name}=${value}`)
  }
  return query.length === 0 ? filled : `${filled}?${query.join('&')}`
}

/** The routes outside the API's document. */
export const OTHER_REQUESTS = [
  '/health/ready',
  '/metrics',
  '/repository/',
  '/repository/public/',
  '/repository/public/com/acme/',
  '/repository/public/com/acme/base/core/',
  '/repository/public/com/acme/base/core/maven-metadata.xml',
  '/repository/public/com/acme/nightly/build0/1.0-SNAPSHOT/maven-metadata.xml',
  `/repository/public/${JAR}`,
  '/repository/public/org/library4/library4/1.0/library4-1.0.jar',
  `/sources/${SERVICE_PATH}/1.2/Main.java`,
  '/badge/com.acme.base/core.svg',
  '/service/rest/v1/status',
  '/service/rest/v1/repositories',
  '/service/rest/v1/search?group=com.acme.team*',
  '/service/rest/v1/search/assets?name=core',
  '/service/rest/v1/search/assets/download?name=core&sort=version&maven.extension=pom',
  '/service/rest/v1/components?repository=releases',
  '/service/rest/v1/assets?repository=releases',
]

/** Paths below `/console`, by the pattern of their route. */
export const PAGES: Record<string, readonly string[]> = {
  '/search': ['/search?q=billing'],
  '/artifacts/:group/:artifact/:version?': [
    '/artifacts/com.acme.base/core',
    '/artifacts/com.acme.shop/module7/1.1',
    '/artifacts/com.acme.nightly/build0/1.0-SNAPSHOT',
    '/artifacts/org.library3/library3',
  ],
  '/browse/*?': ['/browse/com/acme'],
  '/files/:repository/*?': [`/files/releases/${JAR}`],
  '/findings/:tab?': ['', '/all', '/gaps', '/dismissed', '/exempt'].map((tab) => `/findings${tab}`),
  '/advisories/:name': ['/advisories/GHSA-1'],
  '/stages/:id': ['/stages/{stage}'],
  '/sources/:group/:artifact/:version/*?': [`/sources/${SERVICE_PATH}/1.2/Main.java`],
  '/entries/:repository/*': [`/entries/releases/${JAR}!/com/acme/base/Core.class`],
  '/classes/:name': [`/classes/${PARAMETERS.className}`],
  '/compare/:group/:artifact': ['/compare/com.acme.shop/module3?from=1.0&to=1.1'],
  '/applications/:name/:tab?': ['/applications/shop'],
  '/services/:name': ['/services/artifact-repo'],
  '/repositories/:name': ['releases', 'central', 'public'].map((name) => `/repositories/${name}`),
  '/access/:tab?': ['grants', 'tokens', 'users', 'trust'].map((tab) => `/access/${tab}`),
  '/access/users/:name': ['/access/users/user1'],
  '/audit/:tab?': ['/audit', '/audit/webhooks'],
}
