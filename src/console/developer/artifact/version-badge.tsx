import type { ArtifactDetails } from '../../../api-types/catalog.ts'
import { request } from '../../api/client.ts'
import { loadSession, useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { CopyButton } from '../../components/code.tsx'
import { Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { artifactHref } from '../links.ts'

/** Shows the artifact's latest-version badge, with a button that copies it as Markdown. */
export function VersionBadge({ artifact }: { readonly artifact: ArtifactDetails }) {
  const { badgePath, groupId, artifactId, latest } = artifact
  const { publicUrl } = useSession()
  const badge = useLoad(
    async (signal) => {
      // Fetch the image by script, since an `<img>` cannot send the token.
      const [response, anonymous] = await Promise.all([
        request(`/${badgePath}`, { signal }),
        loadSession(null),
      ])
      const source = `data:image/svg+xml,${encodeURIComponent(await response.text())}`
      return { source, isPublic: anonymous.maySomewhere('read', { groupId, artifactId }) }
    },
    [badgePath, latest],
  )
  // `artifact-repo` up to 0.3.0 has no `hasBadge`, so a missing badge shows only as a 404.
  if (badge.isPending || badge.problem?.status === 404) return null
  const imageUrl = `${publicUrl}/${badgePath}`
  const pageUrl = `${publicUrl}/console${artifactHref(artifact)}`
  const markdown = `[![Latest version](<${imageUrl}>)](<${pageUrl}>)`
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
