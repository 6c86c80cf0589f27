import type { ArtifactDetails } from '../../../api-types/catalog.ts'
import { request } from '../../api/client.ts'
import { loadSession, useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { CopyButton } from '../../components/code.tsx'
import { Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { artifactHref } from '../links.ts'

/** The image with the latest version, and the Markdown that shows it. */
export function VersionBadge({ artifact }: { readonly artifact: ArtifactDetails }) {
  const { badgePath, groupId, artifactId, latest } = artifact
  const { publicUrl } = useSession()
  const badge = useLoad(
    async (signal) => {
      // An image cannot send the token itself.
      const [response, anyone] = await Promise.all([
        request(`/${badgePath}`, { signal }),
        loadSession(null),
      ])
      const source = `data:image/svg+xml,${encodeURIComponent(await response.text())}`
      return { source, isPublic: anyone.maySomewhere('read', { groupId, artifactId }) }
    },
    [badgePath, latest],
  )
  // An `artifact-repo` up to 0.3.0 does not say beforehand whether there is a badge.
  if (badge.isPending || badge.problem?.status === 404) return null
  const markdown = `[![Latest version](<${publicUrl}/${badgePath}>)](<${publicUrl}/console${artifactHref(artifact)}>)`
  return (
    <Card
      title="Badge for a README"
      actions={<CopyButton text={markdown} label="the badge as Markdown" />}
    >
      <Loaded from={badge}>
        {({ source, isPublic }) => (
          <>
            <img class="version-badge" src={source} alt={`Latest version: ${latest}`} />
            {!isPublic && (
              <p class="faint small">
                The badge is visible to others only if anonymous users can read this artifact.
              </p>
            )}
          </>
        )}
      </Loaded>
    </Card>
  )
}
