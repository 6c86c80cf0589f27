import { useState } from 'preact/hooks'
import { retryAdvice } from '../../../api-types/diagnosis-text.ts'
import type { refreshArtifact } from '../../../api-types/repositories.ts'
import { artifactPath, formatGa, METADATA_FILE } from '../../../maven/model/index.ts'
import type { FailedRequest } from '../../../safeguards/failed-request.ts'
import { callRepository, request as send } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useAction } from '../../api/use-action.ts'
import { Button } from '../../components/button.tsx'
import { Notice, ProblemNotice } from '../../components/feedback.tsx'
import { filePath } from '../links.ts'

type CheckProps = {
  readonly request: FailedRequest
  readonly reachesUpstream: boolean
  readonly onServed: () => void
}

/**
 * Renders a button that requests the file as a build would. Only a real download shows whether an
 * upstream has the file, and how old the file is.
 */
export function DownloadCheck({ request, reachesUpstream, onServed }: CheckProps) {
  const { groupId, artifactId, repository = 'public' } = request
  const mayRefresh = useSession().may('deploy', { groupId, artifactId })
  const path = pathOf(request)
  const [isServed, setServed] = useState(false)
  const check = useAction(async () => {
    setServed(false)
    if (reachesUpstream && mayRefresh) {
      // Refresh first, so that a cached "not found" does not keep the request from the upstream.
      const artifact = formatGa({ groupId, artifactId })
      await callRepository<typeof refreshArtifact>('refresh', { artifact })
    }
    // Use GET, because a HEAD response has no body to explain an error.
    const response = await send(filePath(repository, path))
    await response.body?.cancel()
    setServed(true)
    onServed()
  })
  return (
    <>
      <div class="advice">
        <Button isBusy={check.isBusy} onClick={check.run}>
          Try the download
        </Button>
        <span class="faint">
          Requests {path.split('/').at(-1)} from {repository}, with your permissions.
        </span>
      </div>
      <ProblemNotice problem={check.problem} />
      {isServed && (
        <Notice tone="good">
          The download works. {retryAdvice(request.tool)} If the build still fails, check its token.
        </Notice>
      )}
    </>
  )
}

function pathOf({ groupId, artifactId, version, path }: FailedRequest): string {
  if (path !== undefined) return path
  if (version !== undefined) return artifactPath({ groupId, artifactId, version, extension: 'pom' })
  return `${groupId.replaceAll('.', '/')}/${artifactId}/${METADATA_FILE}`
}
