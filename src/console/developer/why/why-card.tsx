/** Cards that explain why a build cannot download or deploy an artifact. */
import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import type { Diagnosis, diagnoseRequest } from '../../../api-types/diagnosis.ts'
import { DELETIONS_SHOWN_MAX, deletionReason } from '../../../api-types/diagnosis-text.ts'
import type { listTrash } from '../../../api-types/lifecycle.ts'
import { explainFromLog } from '../../../safeguards/build-log/advice.ts'
import { readBuildLog } from '../../../safeguards/build-log/read-log.ts'
import { type FailedRequest, parsePathSubject } from '../../../safeguards/failed-request.ts'
import { callRepository } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded, Notice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { artifactHref } from '../links.ts'
import {
  IfRepositoryKnown,
  LimitedTokens,
  LogReason,
  neededFor,
  useAccessReason,
} from './access-reasons.tsx'
import { DownloadCheck } from './download-check.tsx'
import { ReasonList } from './reason-list.tsx'

type ChangeProps = {
  /** Called when the artifact has been restored or fetched. */
  readonly onChange?: (() => void) | undefined
}

type WhyProps = ChangeProps & {
  readonly request: FailedRequest
  /**
   * Content shown below the card, once the explanation has shown that the artifact is not in the
   * trash.
   */
  readonly children?: ComponentChildren
}

export function WhyCard({ request, onChange, children }: WhyProps) {
  const { groupId, artifactId, version, isDeploy, repository = 'public' } = request
  const ownHosts = [location.host, new URL(useSession().publicUrl).host]
  const isOtherHost = request.host !== undefined && !ownHosts.includes(request.host)
  const logReason = explainFromLog(request)
  const accessReason = useAccessReason(request)
  const explanation = useLoad(
    async (signal) =>
      logReason || accessReason
        ? undefined
        : callRepository<typeof diagnoseRequest>('diagnose', { ...request, isOtherHost }, signal),
    [request],
  )
  const reload = () => {
    explanation.reload()
    onChange?.()
  }
  const isDeleted = explanation.value?.reasons.some(({ kind }) => kind === 'deleted')
  const coordinates = [groupId, artifactId, version ?? request.range].filter(Boolean).join(':')
  const renderExplanation = ({ reasons, reachesUpstream, nearby }: Diagnosis) => (
    <>
      <ReasonList
        reasons={reasons}
        versionHref={artifactHref(request, version, isDeploy ? request.repository : undefined)}
        tool={request.tool}
        onRestored={reload}
      >
        {nearby.length > 0 && (
          <p class="row">
            Nearby versions on this server:
            {nearby.map((each) => (
              <Link key={each} href={artifactHref(request, each)}>
                {each}
              </Link>
            ))}
          </p>
        )}
      </ReasonList>
      {reasons.some(({ kind }) => kind === 'hidden') && (
        <LimitedTokens needed={neededFor(request)} />
      )}
      {!isDeploy && (!isDeleted || reachesUpstream) && (
        <DownloadCheck
          key={JSON.stringify(request)}
          request={request}
          reachesUpstream={reachesUpstream}
          onServed={reload}
        />
      )}
    </>
  )
  const serverReasons = accessReason || (
    <Loaded from={explanation}>{(loaded) => loaded && renderExplanation(loaded)}</Loaded>
  )
  const checkedReasons =
    request.status === 403 && repository !== 'public' ? (
      <IfRepositoryKnown name={repository}>{serverReasons}</IfRepositoryKnown>
    ) : (
      serverReasons
    )
  return (
    <>
      <Card title={`Why ${isDeploy ? 'a deploy' : 'a download'} fails`}>
        <div class="stack tight anywhere">
          <p>
            <code>{coordinates}</code>
          </p>
          {isOtherHost && <OtherHostNotice host={request.host} />}
          {logReason ? <LogReason failure={request} text={logReason} /> : checkedReasons}
        </div>
      </Card>
      {isDeleted === false && children}
    </>
  )
}

function OtherHostNotice({ host }: Pick<FailedRequest, 'host'>) {
  return (
    <Notice tone="warning">
      The request went to {host}. If that is another server, copy the{' '}
      <Link href="/">build settings</Link>. The reasons below apply to this server.
    </Notice>
  )
}

type PathProps = ChangeProps & { readonly path: string; readonly repository: string }

/**
 * Explains a missing file or folder. For a path outside Maven's layout, it checks only the trash.
 */
export function WhyForPath({ path, repository, onChange }: PathProps) {
  const subject = parsePathSubject(path)
  if (subject === undefined) return <Deletions path={path} onChange={onChange} />
  const request = { ...subject, repository: repository || undefined, isDeploy: false }
  return <WhyCard request={request} onChange={onChange} />
}

function Deletions({ path, onChange }: ChangeProps & { readonly path: string }) {
  const input = { target: path, limit: DELETIONS_SHOWN_MAX }
  const { value, reload } = useLoad(
    (signal) => callRepository<typeof listTrash>('trash', input, signal),
    [path],
  )
  if (!value?.items[0]) return null
  const onRestored = () => {
    reload()
    onChange?.()
  }
  return (
    <Card title="In the trash">
      <div class="stack tight">
        <ReasonList reasons={value.items.map(deletionReason)} onRestored={onRestored} />
      </div>
    </Card>
  )
}

type SearchProps = ChangeProps & {
  readonly query: string
  readonly repository: string | undefined
  readonly hasHits: boolean
}

/** Explains a pasted URL or build error, or coordinates for which a search has no hits. */
export function WhyForSearch({ query, repository, hasHits, onChange }: SearchProps) {
  const [parsed] = readBuildLog(query).requests
  if (parsed === undefined) return null
  const isUrlOrBuildError = parsed.host !== undefined || /\s/.test(query)
  if (hasHits && !isUrlOrBuildError) return null
  const request = parsed.host ? parsed : { ...parsed, repository }
  return <WhyCard request={request} onChange={onChange} />
}
