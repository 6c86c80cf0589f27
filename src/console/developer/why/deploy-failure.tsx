/** Explains a deploy that failed although the user may deploy. */
import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import type { getVersion } from '../../../api-types/catalog.ts'
import type { explainArtifact } from '../../../api-types/repositories.ts'
import { formatGa, isSnapshot } from '../../../maven/model/index.ts'
import { describeAnswer } from '../../../safeguards/build-log/advice.ts'
import type { FailedRequest } from '../../../safeguards/failed-request.ts'
import { explainedName } from '../../../safeguards/why.ts'
import { attempt } from '../../api/api-error.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { ProblemNotice, Spinner } from '../../components/feedback.tsx'
import { showDateTime } from '../../format.ts'
import { originOf } from '../artifact/versions.tsx'
import { artifactHref } from '../links.ts'

type Props = {
  readonly request: FailedRequest
  /** Further possible causes, shown only if the server knows none. */
  readonly children?: ComponentChildren
}

export function DeployFailure({ request, children }: Props) {
  const obstacle = useLoad((signal) => loadObstacle(request, signal), [request])
  const {
    value: existing,
    problem,
    isPending,
    reload,
  } = useLoad((signal) => loadExistingFile(request, signal), [request])
  if (isPending || obstacle.isPending) return <Spinner />
  if (obstacle.value !== undefined) return <strong>{obstacle.value}</strong>
  if (existing === undefined) {
    const isMissingOrHidden = problem?.status === 404 || problem?.status === 403
    return (
      <>
        <strong>{describeAnswer(request) ?? 'The server did not find the URL.'}</strong>
        {children}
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

/** Asks the server whether the repository is unknown, or the version is blocked. */
async function loadObstacle(request: FailedRequest, signal: AbortSignal) {
  const { repository, status } = request
  const input = { artifact: explainedName(request), repository }
  const source = await attempt(callRepository<typeof explainArtifact>('explain', input, signal))
  if (!source.ok) return source.error.statusCode === status ? source.error.message : undefined
  const { blocked } = source.value
  return blocked && status === 403 ? `${blocked.target} is blocked (${blocked.reason}).` : undefined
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
