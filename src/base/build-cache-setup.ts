/** What connects a build to a build cache: for `aether repo add` and the console. */
import { element, type SetupSnippet, serverLines } from './build-setup.ts'

/** The release of Apache's extension that the tests run. */
const EXTENSION_VERSION = '1.2.3'

/** `url` is that of the cache. Builds read from it, and write to it only in CI. */
export function buildCacheSnippets(url: string) {
  return {
    gradleProperties: snippet('gradle.properties', 'for Gradle', ['org.gradle.caching=true']),
    gradleSettings: snippet('settings.gradle', 'for Gradle, which writes where CI is set', [
      'buildCache {',
      '  remote(HttpBuildCache) {',
      `    url = '${url}/'`,
      ...(url.startsWith('https:') ? [] : ['    allowInsecureProtocol = true']),
      "    push = System.getenv('CI') != null",
      "    credentials { username = 'token'; password = System.getenv('AETHER_TOKEN') }",
      '  }',
      '}',
    ]),
    mavenExtensions: snippet(
      '.mvn/extensions.xml',
      'for Maven 3.9 or newer',
      element(
        'extensions',
        element('extension', [
          '<groupId>org.apache.maven.extensions</groupId>',
          '<artifactId>maven-build-cache-extension</artifactId>',
          `<version>${EXTENSION_VERSION}</version>`,
        ]),
      ),
    ),
    mavenCacheConfig: snippet(
      '.mvn/maven-build-cache-config.xml',
      'for Maven, which would otherwise skip deploys, and tests that have never passed',
      cacheConfigLines(),
    ),
    mavenConfig: snippet(
      '.mvn/maven.config',
      'for Maven, which writes where the command has -Dmaven.build.cache.remote.save.enabled=true',
      [
        '-Dmaven.build.cache.remote.enabled=true',
        `-Dmaven.build.cache.remote.url=${url}`,
        '-Dmaven.build.cache.remote.server.id=aether',
      ],
    ),
    mavenSettings: snippet(
      '~/.m2/settings.xml',
      'for Maven, unless it has the server aether already',
      element('servers', serverLines('aether', `\${env.AETHER_TOKEN}`)),
    ),
  }
}

/**
 * After a hit the extension skips every plugin, also those whose result is not in the cache: the
 * ones that publish, and the one that writes the POM to be published.
 */
const ALWAYS_RUN = [
  'maven-install-plugin',
  'maven-deploy-plugin',
  'nexus-staging-maven-plugin',
  'central-publishing-maven-plugin',
  'flatten-maven-plugin',
]

/** By default the version is no part of an entry's key, and a release gets its snapshot's jar. */
const VERSION_IN_KEY = '<projectVersioning calculateProjectVersionChecksum="true"/>'

function cacheConfigLines(): readonly string[] {
  const alwaysRun = ALWAYS_RUN.map((plugin) => `<plugin artifactId="${plugin}"/>`)
  return element('cache', [
    ...element('configuration', [VERSION_IN_KEY]),
    ...element('executionControl', [
      ...element('runAlways', element('plugins', alwaysRun)),
      ...element('reconcile', element('plugins', comparedParameterLines())),
    ]),
  ])
}

/** The extension ignores the command line, except for the parameters that it is told to compare. */
function comparedParameterLines(): readonly string[] {
  // A build with a lenient parameter may use the entry of a strict build, but not the reverse.
  const lenient = (name: string) => `<reconcile propertyName="${name}" skipValue="true"/>`
  const selection = [lenient('skip'), lenient('skipTests'), '<reconcile propertyName="test"/>']
  return [
    ...testPluginLines('surefire', 'test', [...selection, lenient('testFailureIgnore')]),
    ...testPluginLines('failsafe', 'integration-test', [...selection, lenient('skipITs')]),
    ...testPluginLines('failsafe', 'verify', [lenient('testFailureIgnore')]),
  ]
}

function testPluginLines(
  name: string,
  goal: string,
  reconciles: readonly string[],
): readonly string[] {
  return [
    `<plugin artifactId="maven-${name}-plugin" goal="${goal}">`,
    ...element('reconciles', reconciles).map((line) => `  ${line}`),
    '</plugin>',
  ]
}

function snippet(file: string, purpose: string, lines: readonly string[]): SetupSnippet {
  return { file, purpose, text: lines.join('\n') }
}
