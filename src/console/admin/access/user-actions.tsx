/** Admin controls for all users, whether local or from an identity provider. */
import type { ComponentChildren } from 'preact'
import type { revokeToken } from '../../../api-types/tokens.ts'
import type {
  disableUser,
  enableUser,
  removeUser,
  User,
  unlockUser,
} from '../../../api-types/users.ts'
import { remainingTokensWarning } from '../../../safeguards/credentials.ts'
import type { AccessChange } from '../../../safeguards/lockout.ts'
import { attempt } from '../../api/api-error.ts'
import { call } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useAction } from '../../api/use-action.ts'
import { Button } from '../../components/button.tsx'
import { DialogButton } from '../../components/dialog.tsx'
import { ProblemNotice } from '../../components/feedback.tsx'
import { Checkbox, type FormValues, Select } from '../../components/form.tsx'
import { announceWarnings, WarningList } from '../../components/warning-list.tsx'
import { useLockoutReview } from './lockout.ts'

type UserProps = { readonly user: User; readonly onChange: () => void }

type RevokeAccessProps = {
  readonly verb: string
  readonly user: User
  readonly change?: AccessChange
  readonly perform: () => Promise<unknown>
  /** Text that explains the consequences. */
  readonly children: ComponentChildren
}

/**
 * Button that revokes a user's access, and offers to also revoke the cluster tokens that would stay
 * valid.
 */
export function RevokeAccessButton({ verb, user, change, perform, children }: RevokeAccessProps) {
  const reviewLockout = useLockoutReview()

  const review = async (values: FormValues) => {
    const revocations = values
      .all('revoke')
      .map((name) => ({ kind: 'revoke-token', name }) as const)
    const changes = change === undefined ? revocations : [change, ...revocations]
    return (await Promise.all(changes.map(reviewLockout))).flat()
  }
  const submit = async (values: FormValues) => {
    const failures: string[] = []
    for (const name of values.all('revoke')) {
      const revoked = await attempt(
        call<typeof revokeToken>('DELETE', '/tokens/{name}', { params: { name } }),
      )
      if (!revoked.ok) failures.push(`The token ${name} was not revoked. ${revoked.error.message}`)
    }
    announceWarnings(failures)
    await perform()
  }
  const label = `${verb} user ${user.name}`
  return (
    <DialogButton
      text={verb}
      kind="quiet"
      label={label}
      title={`${label}?`}
      submit={verb}
      isDangerous
      review={review}
      onSubmit={submit}
    >
      <p>{children}</p>
      <WarningList warnings={[remainingTokensWarning(user)]} />
      {user.clusterTokens?.map(({ name }) => (
        <Checkbox key={name} name="revoke" value={name} label={`Revoke ${name} too`} />
      ))}
    </DialogButton>
  )
}

const TOKEN_CHOICES = [
  { value: '', label: 'Choose…' },
  { value: 'revoke', label: 'Revoke them' },
  { value: 'keep', label: 'Keep them valid' },
]

function RemoveButton({ user, onChange }: UserProps) {
  const { name, isLocal } = user
  const reviewLockout = useLockoutReview()
  const tokensOf = (values: FormValues) =>
    values.optional('tokens') as 'revoke' | 'keep' | undefined
  const remove = (values: FormValues) => {
    const options = { params: { name }, query: { tokens: tokensOf(values) } }
    return call<typeof removeUser>('DELETE', '/users/{name}', options).then(onChange)
  }
  const warning = remainingTokensWarning(user)
  return (
    <DialogButton
      text="Remove"
      kind="quiet"
      label={`Remove user ${name}`}
      title={`Remove user ${name}?`}
      submit="Remove"
      isDangerous
      review={(values) => reviewLockout({ kind: 'remove-user', name, tokens: tokensOf(values) })}
      onSubmit={remove}
    >
      <p>
        The user's personal tokens are revoked and their grants are removed.{' '}
        {!isLocal &&
          'The user can still sign in again, unless the identity provider denies access.'}
      </p>
      <WarningList warnings={[warning]} />
      {warning !== undefined && (
        <Select name="tokens" label="Cluster tokens" options={TOKEN_CHOICES} required />
      )}
    </DialogButton>
  )
}

export function UserActions({ user, onChange }: UserProps) {
  const { name, disabledMs, lockedUntilMs } = user
  const isSelf = useSession().name === `user:${name}`
  const options = { params: { name } }
  const unlock = useAction(() =>
    call<typeof unlockUser>('POST', '/users/{name}/unlock', options).then(onChange),
  )
  const enable = useAction(() =>
    call<typeof enableUser>('POST', '/users/{name}/enable', options).then(onChange),
  )
  const disable = () =>
    call<typeof disableUser>('POST', '/users/{name}/disable', options).then(onChange)
  return (
    <>
      {lockedUntilMs !== undefined && (
        <Button kind="quiet" label={`Unlock user ${name}`} onClick={unlock.run}>
          Unlock
        </Button>
      )}
      {disabledMs !== undefined && (
        <Button kind="quiet" label={`Enable user ${name}`} onClick={enable.run}>
          Enable
        </Button>
      )}
      {disabledMs === undefined && !isSelf && (
        <RevokeAccessButton verb="Disable" user={user} perform={disable}>
          The user cannot sign in or use their personal tokens until you enable them again.
        </RevokeAccessButton>
      )}
      <RemoveButton user={user} onChange={onChange} />
      <ProblemNotice problem={unlock.problem ?? enable.problem} />
    </>
  )
}
