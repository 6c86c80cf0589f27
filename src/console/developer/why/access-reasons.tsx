/** Explains a failed request in terms of the user's permissions and their tokens' scopes. */

import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import { describeTokenLimit } from '../../../api-types/token-limit.ts'
import type { listOwnTokens } from '../../../api-types/tokens.ts'
import { formatGa, isSnapshot } from '../../../maven/model/index.ts'
import { describeUnknownRepository } from '../../../safeguards/build-log/advice.ts'
import type { BuildFailure, FailedRequest } from '../../../safeguards/failed-request.ts'
import { describePermission, type Permission } from '../../../slice/principal.ts'
import { call } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded, ProblemNotice } from '../../components/feedback.tsx'
import { useRepositories } from '../repositories.tsx'
import { DeniedSenderReasons } from './denied-sender.tsx'

/** Shows `children` only if the user can see the repository, which a 403 does not prove to exist. */
export function IfRepositoryKnown({
  name,
  children,
}: {
  readonly name: string
  readonly children: ComponentChildren
}) {
  return (
    <Loaded from={useRepositories()}>
      {(all) =>
        all.some((it) => it.name === name) ? (
          children
        ) : (
          <strong>{describeUnknownRepository(name)}</strong>
        )
      }
    </Loaded>
  )
}

/** Explains a request that the log or the user's own permissions show to be denied. */
export function useAccessReason(request: FailedRequest): ComponentChildren {
  const { name, may, maySomewhere } = useSession()
  const { groupId, artifactId, isDeploy, status, quote, denied } = request
  const needed = neededFor(request)
  if (denied) {
    return (
      <DeniedSenderReasons
        denied={denied}
        needed={{ ...needed, repository: request.repository, groupId: formatGa(request) }}
      />
    )
  }
  const isDenied = isDeploy
    ? status === 403 && !quote && !may('deploy', { ...needed, artifactId })
    : !maySomewhere('read', { groupId, artifactId })
  return (
    isDenied && (
      <strong>
        {name} has no permission to {describePermission(needed)}. If the build uses your token, ask
        an administrator for a grant.
      </strong>
    )
  )
}

export function neededFor({
  isDeploy,
  groupId,
  version = '',
  repository,
}: FailedRequest): Permission {
  if (!isDeploy) return { action: 'read', groupId }
  const usual = isSnapshot(version) ? 'snapshots' : 'releases'
  return { action: 'deploy', repository: repository ?? usual, groupId }
}

type LogReasonProps = { readonly failure: BuildFailure | undefined; readonly text: string }

/** Shows a cause that the log reveals by itself. */
export function LogReason({ failure, text }: LogReasonProps) {
  return (
    <div class="advice">
      <strong>{text}</strong>
      {(failure?.status === 401 || failure?.fault === 'login-loop') && <TokensButton />}
    </div>
  )
}

/**
 * Lists each of the user's tokens whose scope would deny the request, because the console cannot
 * know which token the build sent.
 */
export function LimitedTokens({ needed }: { readonly needed: Permission }) {
  const { me, may } = useSession()
  const isUser = me.loginToken !== undefined
  const { value, problem } = useLoad(
    async (signal) =>
      isUser ? (await call<typeof listOwnTokens>('GET', '/me/tokens', { signal })).tokens : [],
    [isUser],
  )
  const limits = (value ?? []).flatMap((token) => {
    // Ignore the token's repository scope for reads: a build reads through a group, and the token
    // may be scoped to that group's members.
    const scoped = needed.repository === undefined ? { ...token, repositories: undefined } : token
    const limit = describeTokenLimit(scoped, needed)
    return limit === undefined ? [] : [`Your token ${token.name} ${limit}.`]
  })
  return (
    <>
      <ProblemNotice problem={problem} />
      {limits.length > 0 && (
        <div class="advice">
          <span>
            The log does not say which token the build used, so check whether it is one of these.{' '}
            {limits.join(' ')}
          </span>
          <TokensButton />
        </div>
      )}
      {may('administer') && (
        <p>
          To check another user or token, open <Link href="/access/check">Check a permission</Link>.
        </p>
      )}
    </>
  )
}

function TokensButton() {
  return (
    <Link class="button" href="/tokens">
      Open My tokens
    </Link>
  )
}
