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
      const anonymous = await loadSession(null)
      // A README loads the badge without a token.
      if (!anonymous.maySomewhere('read', { groupId, artifactId })) return null
      const response = await request(`/${badgePath}`, { signal })
      return `data:image/svg+xml,${encodeURIComponent(await response.text())}`
    },
    [badgePath, latest],
  )
  if (badge.isPending || badge.value === null) return null
  const imageUrl = `${publicUrl}/${badgePath}`
  const pageUrl = `${publicUrl}/console${artifactHref(artifact)}`
  const markdown = `[![Latest version](<${imageUrl}>)](<${pageUrl}>)`
  return (
    <Card
      title="Badge for a README"
      actions={<CopyButton text={markdown} label="the badge as Markdown" />}
    >
      <Loaded from={badge}>
        {(source) =>
          source && <img class="version-badge" src={source} alt={`Latest version: ${latest}`} />
        }
      </Loaded>
    </Card>
  )
}
