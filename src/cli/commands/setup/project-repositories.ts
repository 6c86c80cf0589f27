/** Finds the repositories of the current Maven project that the server must stand in for. */
import { isExternalUrl } from '../../../base/build-settings/maven.ts'
import type { BuildAccess } from '../../../base/build-settings/snippet.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { upstreamDigest } from '../../../base/upstream-digest.ts'
import { MAVEN_CENTRAL, type MirroredRepository } from '../../../build-tools/mirror-of.ts'
import { isSameServer } from '../../../build-tools/same-server.ts'
import { plain } from '../../../client/plain.ts'
import type { MavenContext } from './maven-context.ts'

/** Returns a command for each mirrored repository of the project or the settings without a proxy. */
export function describeUnproxied(
  { baseUrl, proxies }: BuildAccess,
  isMirrored: (repository: MirroredRepository) => boolean,
  { repositories }: MavenContext,
): readonly string[] {
  const proxied = proxies.digests ?? proxies.urls.map(upstreamDigest)
  const commands = new Map<string, string>()
  for (const { id, url } of repositories) {
    const isProxied = proxied.includes(upstreamDigest(url))
    if (id === MAVEN_CENTRAL.id || isProxied || isSameServer(url, baseUrl)) continue
    if (!isExternalUrl(url) || !isMirrored({ id, isExternal: true })) continue
    const name = id.toLowerCase().replace(/[^a-z0-9]+/g, '-')
    commands.set(url, plain(`  aether repo add ${shellWord(name)} --url ${shellWord(url)}`))
  }
  return commands.size === 0 ? [] : [HEADING, ...commands.values()]
}

const HEADING =
  'Maven now asks this server instead of the repositories below, so each needs a proxy. An administrator adds any that is missing:'
