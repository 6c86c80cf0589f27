/**
 * The single source of the settings that connect a build to Aether. The start page, the console and
 * the commands print them, and the manual is tested against them. A tool gets the token from its
 * own settings, where `aether login` and `aether setup --write` store it. Otherwise the snippets
 * take it from the variable `AETHER_TOKEN`.
 */
import { gradleCacheSnippets, mavenCacheSnippets } from './build-settings/build-cache.ts'
import { gradleSnippets } from './build-settings/gradle.ts'
import { mavenSnippets } from './build-settings/maven.ts'
import { sbtSnippets } from './build-settings/sbt.ts'
import {
  type BuildAccess,
  type BuildTool,
  idFor,
  type SetupSnippet,
} from './build-settings/snippet.ts'

export { NO_PROXIES, type PublicProxies } from './build-settings/snippet.ts'

/** Returns all snippets for a build tool, starting with the user's own files. */
export function setupSnippets(tool: BuildTool, requested: BuildAccess): readonly SetupSnippet[] {
  const access = { ...requested, id: idFor(tool, requested.id) }
  const { buildCache } = access.proxies
  const cache = buildCache && { url: `${access.baseUrl}/repository/${buildCache}`, id: access.id }
  switch (tool) {
    case 'maven':
      return [...mavenSnippets(access), ...(cache ? mavenCacheSnippets(cache) : [])]
    case 'sbt':
      return sbtSnippets(access)
    default:
      return [...gradleSnippets(tool, access), ...(cache ? gradleCacheSnippets(tool, cache) : [])]
  }
}
