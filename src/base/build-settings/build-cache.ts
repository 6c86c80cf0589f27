/**
 * Settings snippets that connect a build to a build cache. Builds only read from the cache, unless
 * the variable `CI` is set for Gradle, or a flag enables saving for Maven.
 */
import { DIALECTS, type GradleTool, locationLines } from './gradle.ts'
import { serverLines, TOKEN_FROM_VARIABLE } from './maven.ts'
import { block, DEFAULT_ID, element, type SetupSnippet } from './snippet.ts'

/** Version of Apache's Maven build cache extension that the tests use. */
const EXTENSION_VERSION = '1.2.3'

/** A build cache. `id` is the server id in the user's settings. */
type Cache = { readonly url: string; readonly id: string }

/** Returns the snippets for both Gradle and Maven, for a user who has no other settings yet. */
export function buildCacheSnippets(url: string): readonly SetupSnippet[] {
  const cache = { url, id: DEFAULT_ID }
  return [
    ...gradleCacheSnippets('gradle', cache),
    cacheInSettings('gradle-kotlin', cache),
    ...mavenCacheSnippets(cache),
    snippet(
      '~/.m2/settings.xml',
      `for Maven, unless the file already has a <server> with the ID ${DEFAULT_ID}`,
      element('servers', serverLines(DEFAULT_ID, TOKEN_FROM_VARIABLE)),
    ),
  ]
}

export function gradleCacheSnippets(tool: GradleTool, cache: Cache): readonly SetupSnippet[] {
  return [
    snippet('gradle.properties', "for Gradle's build cache", ['org.gradle.caching=true']),
    cacheInSettings(tool, cache),
  ]
}

function cacheInSettings(tool: GradleTool, { url, id }: Cache): SetupSnippet {
  const dialect = DIALECTS[tool]
  const remote = block(dialect.remoteCache, [
    ...locationLines(dialect, { url: `${url}/`, id, needsToken: true, owner: 'settings' }),
    `${dialect.flag('Push')} = System.getenv("CI") != null`,
  ])
  const purpose = "for Gradle's build cache (read-only unless the environment variable CI is set)"
  return snippet(`settings${dialect.extension}`, purpose, block('buildCache', remote))
}

export function mavenCacheSnippets({ url, id }: Cache): readonly SetupSnippet[] {
  const extension = element('extension', [
    '<groupId>org.apache.maven.extensions</groupId>',
    '<artifactId>maven-build-cache-extension</artifactId>',
    `<version>${EXTENSION_VERSION}</version>`,
  ])
  return [
    snippet(
      '.mvn/extensions.xml',
      'for the build cache, with Maven 3.9 or newer',
      element('extensions', extension),
    ),
    snippet(
      '.mvn/maven-build-cache-config.xml',
      'for Maven. With this file, the cache never skips a deploy. It skips tests only if they passed before',
      cacheConfigLines(),
    ),
    snippet(
      '.mvn/maven.config',
      'for the Maven build cache (read-only unless you pass -Dmaven.build.cache.remote.save.enabled=true)',
      [
        '-Dmaven.build.cache.remote.enabled=true',
        `-Dmaven.build.cache.remote.url=${url}`,
        `-Dmaven.build.cache.remote.server.id=${id}`,
      ],
    ),
  ]
}

/**
 * Plugins that must run even after a cache hit, when the extension would skip every plugin. Their
 * effects are not cached: they publish, or write the POM to be published.
 */
const ALWAYS_RUN_PLUGINS = [
  'maven-install-plugin',
  'maven-deploy-plugin',
  'nexus-staging-maven-plugin',
  'central-publishing-maven-plugin',
  'flatten-maven-plugin',
]

/**
 * Setting that adds the project version to the cache key. Without it, a release would get its
 * snapshot's jar.
 */
const VERSION_IN_KEY = '<projectVersioning calculateProjectVersionChecksum="true"/>'

function cacheConfigLines(): readonly string[] {
  const alwaysRun = ALWAYS_RUN_PLUGINS.map((plugin) => `<plugin artifactId="${plugin}"/>`)
  return element('cache', [
    ...element('configuration', [VERSION_IN_KEY]),
    ...element('executionControl', [
      ...element('runAlways', element('plugins', alwaysRun)),
      ...element('reconcile', element('plugins', comparedParameterLines())),
    ]),
  ])
}

/**
 * Lists the plugin parameters that must match for a cache hit. The extension ignores all other
 * command line parameters.
 */
function comparedParameterLines(): readonly string[] {
  // A build that sets such a parameter to true may use the entry of a build that did not, but not
  // the reverse.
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
  return { file, purpose, text: lines.join('\n'), kind: 'optional' }
}
