/** Explains a 403 for the token or user that the build's error names. */
import { Link } from 'wouter-preact'
import type { checkAccess } from '../../../api-types/grants.ts'
import type { DeniedSender } from '../../../safeguards/failed-request.ts'
import { describePermission, type Permission, targetOf } from '../../../slice/principal.ts'
import { call } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Loaded } from '../../components/feedback.tsx'
import { href } from '../../location.ts'

type Props = { readonly denied: DeniedSender; readonly needed: Permission }

const RETRY = 'Run the build again.'

/** Shows the denial. Only administrators and the sender see the sender's permissions. */
export function DeniedSenderReasons({ denied: { name, token }, needed }: Props) {
  const session = useSession()
  const isSelf = session.name === name
  if (token !== undefined) {
    return (
      <>
        <strong>
          The build used the token {token.name} of {name}, which {token.limit}.
        </strong>
        <p>
          {isSelf ? 'You' : 'That user'} can create a token without this limit under{' '}
          {isSelf ? <Link href="/tokens">My tokens</Link> : 'My tokens'}.
        </p>
      </>
    )
  }
  const isClusterToken = !name.includes(':')
  return (
    <>
      <strong>
        {isClusterToken ? `The token ${name}` : name} was not allowed to{' '}
        {describePermission(needed)}.
      </strong>
      {session.may('administer') ? (
        <CurrentAccess subject={isClusterToken ? `token:${name}` : name} needed={needed} />
      ) : (
        <p>
          {isSelf && `Your permissions: ${listPermissions(session.me.permissions)}. `}
          {isSelf && session.may(needed.action, targetOf(needed))
            ? `They allow this now. ${RETRY}`
            : 'Ask an administrator for a grant, or use another token in the build.'}
        </p>
      )}
    </>
  )
}

function CurrentAccess({ subject, needed }: Pick<Props, 'needed'> & { readonly subject: string }) {
  const query = { subject, ...needed }
  const checked = useLoad(
    (signal) => call<typeof checkAccess>('GET', '/access', { query, signal }),
    [query],
  )
  const [, user] = /^user:(.*)/.exec(subject) ?? []
  return (
    <Loaded from={checked}>
      {({ decisions, permissions, artifactPermissions = [], warning }) => {
        const allowedBy = decisions.every(({ by }) => by) ? decisions[0]?.by : undefined
        if (allowedBy)
          return (
            <p>
              This is now allowed by {allowedBy.source}. {RETRY}
            </p>
          )
        return (
          <div class="advice">
            <span>
              Current permissions: {listPermissions([...permissions, ...artifactPermissions])}.{' '}
              {warning && `Note that ${warning}.`}
            </span>
            <Link class="button" href={user ? href`/access/users/${user}` : '/access/grants'}>
              Open Grants
            </Link>
          </div>
        )
      }}
    </Loaded>
  )
}

function listPermissions(permissions: readonly Permission[]): string {
  return [...new Set(permissions.map(describePermission))].join('; ') || 'none'
}
