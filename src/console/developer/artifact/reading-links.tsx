import { Link } from 'wouter-preact'
import type { getLibrary } from '../../../api-types/library.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { sourceHref } from '../../code/links.ts'
import { Icon } from '../../components/icon.tsx'
import { href, NODE_URL } from '../../location.ts'
import { javadocPath } from '../links.ts'
import type { ShownArtifact } from './shown-artifact.ts'

/** Renders permanent links to a version's Javadoc and sources, and to its comparison. */
export function ReadingLinks({
  shown: { name, artifact, version, pom },
}: {
  readonly shown: ShownArtifact
}) {
  const { groupId, artifactId } = artifact
  const isFetched = version.upstream !== undefined
  // Builds rarely download these jars, so a proxy fetches them when the link is opened.
  const mayFetchJars = isFetched && pom.packaging !== 'pom' && !version.blocked
  const isOnlyCachedVersion = isFetched && artifact.total === 1
  const offered = useLoad(
    async (signal) =>
      isOnlyCachedVersion
        ? callRepository<typeof getLibrary>('library', { artifact: name }, signal)
        : undefined,
    [name, isOnlyCachedVersion],
  )
  const versionCount = offered.value?.versions.length ?? artifact.total
  return (
    <>
      {(version.javadocPath || mayFetchJars) && (
        <a
          class="button"
          href={NODE_URL + javadocPath(artifact, version.version)}
          target="_blank"
          rel="noreferrer"
        >
          Javadoc <Icon name="external" />
        </a>
      )}
      {(version.sourcesPath || mayFetchJars) && (
        <Link class="button" href={sourceHref(version)}>
          Sources
        </Link>
      )}
      {versionCount > 1 && (
        <Link class="button" href={href`/compare/${groupId}/${artifactId}?to=${version.version}`}>
          Compare
        </Link>
      )}
    </>
  )
}
