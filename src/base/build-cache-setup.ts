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
      'for Maven, so that a build without tests does not pass for one with them',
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

/** The extension ignores the command line, except for the parameters that it is told to compare. */
function cacheConfigLines(): readonly string[] {
  const plugins = [
    ...testPluginLines('surefire', 'test', ['skip', 'skipTests']),
    ...testPluginLines('failsafe', 'integration-test', ['skip', 'skipTests', 'skipITs']),
  ]
  const reconcile = element('reconcile', element('plugins', plugins))
  return element('cache', element('executionControl', reconcile))
}

function testPluginLines(name: string, goal: string, skips: readonly string[]): readonly string[] {
  const reconciles = element('reconciles', [
    ...skips.map((skip) => `<reconcile propertyName="${skip}" skipValue="true"/>`),
    '<reconcile propertyName="test"/>',
  ])
  return [
    `<plugin artifactId="maven-${name}-plugin" goal="${goal}">`,
    ...reconciles.map((line) => `  ${line}`),
    '</plugin>',
  ]
}

function snippet(file: string, purpose: string, lines: readonly string[]): SetupSnippet {
  return { file, purpose, text: lines.join('\n') }
}
