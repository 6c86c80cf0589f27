/** The profile that makes Maven download POMs concurrently. */
import { element } from './snippet.ts'

/** Profile id. It is independent of `--id`, because the properties apply to all repositories. */
export const PARALLEL_PROFILE = 'aether-parallel'

/**
 * Minimum Maven version. In 3.9.0 to 3.9.3, a version range with a relocation overflows the
 * collector's stack (MRESOLVER-376).
 */
export const PARALLEL_REQUIREMENT = 'Maven 3.9.4 or newer'

/**
 * Download threads. Fewer than the connection limits of Maven's HTTP transports and of a proxy
 * repository.
 */
const THREADS = '16'

/**
 * The profile's properties, which Maven Resolver 1.9 and 2.x both read. The prefix `aether` is that
 * library's former name. Maven only passes them on from profiles in `<activeProfiles>` or `-P`
 * (MNG-7590).
 */
export const PARALLEL_PROPERTIES: Readonly<Record<string, string>> = {
  'aether.dependencyCollector.impl': 'bf',
  // The skipper can lose dependencies with ranges (apache/maven#14155). It also omits POMs
  // that the sequential collector needs, so recorded bundles would be incomplete.
  'aether.dependencyCollector.bf.skipper': 'false',
  'aether.dependencyCollector.bf.threads': THREADS,
  // Resolver 2.x uses this as the default for its downstreamThreads and upstreamThreads.
  'aether.connector.basic.threads': THREADS,
}

export function parallelProfileLines(): readonly string[] {
  const properties = Object.entries(PARALLEL_PROPERTIES).map(
    ([name, value]) => `<${name}>${value}</${name}>`,
  )
  return element('profile', [
    `<!-- Downloads dependencies in parallel. Requires ${PARALLEL_REQUIREMENT}. -->`,
    `<id>${PARALLEL_PROFILE}</id>`,
    ...element('properties', properties),
  ])
}
