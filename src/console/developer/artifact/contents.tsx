import type { getContents } from '../../../api-types/contents.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { ContentsCard } from '../../components/contents-card.tsx'
import { DownloadLink } from '../../components/download-link.tsx'
import { Loaded } from '../../components/feedback.tsx'
import { href } from '../../location.ts'
import { checksOwnFilesOnly, type ShownArtifact } from './shown-artifact.ts'

/**
 * Lists a version's bundled libraries and, unless it comes from an upstream, its runtime
 * dependencies.
 */
export function Contents({ shown }: { readonly shown: ShownArtifact }) {
  const { artifactId, version } = shown.version
  const input = { artifact: shown.name, version, ownOnly: checksOwnFilesOnly(shown) }
  const loading = useLoad(
    (signal) => callRepository<typeof getContents>('contents', input, signal),
    [input],
  )
  const sbom = (
    <DownloadLink
      class="button"
      path={href`/api/v1/artifacts/${shown.name}/versions/${version}/sbom`}
      fileName={`${artifactId}-${version}.cdx.json`}
    >
      Download the SBOM
    </DownloadLink>
  )
  return (
    <Loaded from={loading}>
      {(contents) => (
        <ContentsCard
          title={`Libraries ${input.ownOnly ? 'bundled in' : 'of'} ${version}`}
          contents={contents}
          actions={sbom}
        />
      )}
    </Loaded>
  )
}
