/** Explains a deploy that failed for a reason other than permissions. */
import { Link } from 'wouter-preact'
import type { getVersion } from '../../../api-types/catalog.ts'
import { formatGa, isSnapshot } from '../../../maven/model/index.ts'
import type { FailedRequest } from '../../../safeguards/failed-request.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { ProblemNotice, Spinner } from '../../components/feedback.tsx'
import { showDateTime } from '../../format.ts'
import { originOf } from '../artifact/versions.tsx'
import { artifactHref } from '../links.ts'

export function DeployFailure({ request }: { readonly request: FailedRequest }) {
  const {
    value: existing,
    problem,
    isPending,
    reload,
  } = useLoad((signal) => loadExistingFile(request, signal), [request])
  if (isPending) return <Spinner />
  if (existing === undefined) {
    const isMissingOrHidden = problem?.status === 404 || problem?.status === 403
    return (
      <>
        <strong>
          The deploy failed with {request.status}, which is not a matter of permissions. The text
          after the status in the build's error names the cause.
        </strong>
        {!isMissingOrHidden && <ProblemNotice problem={problem} onRetry={reload} />}
      </>
    )
  }
  const { name, repository, timeMs } = existing
  return (
    <>
      <strong>
        {originOf(existing) || 'Someone'} already deployed {name} to {repository} on{' '}
        {showDateTime(timeMs)}.
      </strong>
      <div class="advice">
        <span>To publish different content, deploy it under a new version.</span>
        <Link class="button" href={artifactHref(request, request.version, repository)}>
          Open the version
        </Link>
      </div>
    </>
  )
}

/** Finds the release file that a deploy conflicted with, if it failed with 409. */
async function loadExistingFile(request: FailedRequest, signal: AbortSignal) {
  const { version, repository, path, status } = request
  if (status !== 409 || version === undefined || isSnapshot(version)) return undefined
  const input = { artifact: formatGa(request), version, repository }
  const { files } = await callRepository<typeof getVersion>('version', input, signal)
  const deployed = files.filter(({ upstream }) => upstream === undefined)
  return deployed.find((file) => path === undefined || file.path === path)
}
