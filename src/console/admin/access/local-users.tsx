/** Admin controls for local users. */

import { useState } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import type { addUser, changeUser, Invitation, resetUser } from '../../../api-types/local-users.ts'
import type { User } from '../../../api-types/users.ts'
import { passwordLink } from '../../../base/password-link.ts'
import { splitList } from '../../../base/text.ts'
import { loopbackWarnings } from '../../../safeguards/user-text.ts'
import { call } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { storeToken } from '../../api/stored-token.ts'
import { useLoad } from '../../api/use-load.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Field, type FormValues, Select, type Warnings } from '../../components/form.tsx'
import { WarningList, warningsOf } from '../../components/warning-list.tsx'
import { showDateTime } from '../../format.ts'
import { NODE_URL } from '../../location.ts'
import { SecretDialog } from '../components/secret-dialog.tsx'
import { mergeList } from '../merge-list.ts'
import { subjectWithoutGrant } from './first-grant.tsx'
import { readAccessLists, useLockoutReview } from './lockout.ts'
import { RevokeAccessButton } from './user-actions.tsx'

export type UserChange = {
  readonly invitation?: Invitation
  readonly warnings?: Warnings | undefined
  /** The subject for which to offer a first grant, after the invitation is shown. */
  readonly ungranted?: string | undefined
}

type Props = { readonly onChange: (change: UserChange) => void }

export function AddUser({ onChange }: Props) {
  const add = async (values: FormValues) => {
    const body = { name: values.text('name'), groups: splitList(values.text('groups')) }
    const invitation = await call<typeof addUser>('POST', '/users', { body })
    // Ignore errors: the invitation link is returned only once, and must always be shown.
    const ungranted = await subjectWithoutGrant(invitation.user).catch(() => undefined)
    onChange({ invitation, warnings: warningsOf(invitation), ungranted })
  }
  return (
    <DialogButton
      text="Add user"
      kind="primary"
      icon="plus"
      title="Add a local user"
      submit="Add"
      onSubmit={add}
    >
      <Field name="name" label="Name" required hint="Letters, digits and . _ @ + -" />
      <GroupsField />
    </DialogButton>
  )
}

export function LocalUserActions({ user, onChange }: Props & { readonly user: User }) {
  const { name, groups } = user
  const params = { name }
  const isSelf = useSession().name === `user:${name}`
  const [, navigate] = useLocation()
  const review = useLockoutReview()
  const [openedGroups, setOpenedGroups] = useState(groups)
  const groupsIn = async ({ text }: FormValues) => {
    const { users } = await readAccessLists()
    const current = users.find((candidate) => candidate.name === name)?.groups ?? groups
    return mergeList(openedGroups, splitList(text('groups')), current)
  }
  const setGroups = async (values: FormValues) => {
    const body = { groups: await groupsIn(values) }
    const { warning } = await call<typeof changeUser>('PATCH', '/users/{name}', { params, body })
    onChange({ warnings: [warning] })
  }
  const reset = async () => {
    const invitation = await call<typeof resetUser>('POST', '/users/{name}/reset', { params })
    if (!isSelf) return onChange({ invitation })
    // The reset revoked the current session, so open the link instead of showing it in the user
    // list.
    const link = new URL(
      passwordLink({ serverUrl: NODE_URL, username: name, code: invitation.code }),
    )
    navigate(`~${link.pathname}${link.hash}`)
    storeToken(undefined)
  }
  const title = `Groups of ${name}`
  return (
    <>
      <DialogButton
        text="Groups"
        kind="quiet"
        label={title}
        title={title}
        submit="Save"
        onOpen={() => setOpenedGroups(groups)}
        review={async (values) =>
          review({ kind: 'set-groups', name, groups: await groupsIn(values) })
        }
        onSubmit={setGroups}
      >
        <GroupsField groups={openedGroups} />
      </DialogButton>
      <RevokeAccessButton
        verb="Reset"
        user={user}
        change={{ kind: 'reset-user', name }}
        perform={reset}
      >
        This revokes the user's password and all personal tokens, including tokens used by builds.
        You get a new password link to send to the user. Groups and grants are kept.
      </RevokeAccessButton>
    </>
  )
}

const DEFAULT_GROUP = 'developers'

/**
 * Input for a user's groups. For a new user (no `groups`), it defaults to `DEFAULT_GROUP` unless
 * other groups exist.
 */
function GroupsField({ groups }: Partial<Pick<User, 'groups'>>) {
  const [enteredText, setEnteredText] = useState(groups?.join(', '))
  const { value: lists } = useLoad(readAccessLists, [])
  const existingGroups = new Set([
    ...(lists?.users ?? []).flatMap((user) => user.groups),
    ...(lists?.grants ?? []).flatMap(({ subject }) => /^group:(.*)/.exec(subject)?.[1] ?? []),
  ])
  const usesDefaultGroup =
    lists !== undefined && [...existingGroups].every((group) => group === DEFAULT_GROUP)
  const text = enteredText ?? (usesDefaultGroup ? DEFAULT_GROUP : '')
  const selectableGroups = [...existingGroups]
    .filter((group) => !splitList(text).includes(group))
    .sort()
  return (
    <>
      <Field
        name="groups"
        label="Member of"
        value={text}
        onInput={({ currentTarget }) => setEnteredText(currentTarget.value)}
        hint="Comma-separated user groups. A group that does not exist yet is created."
      />
      {selectableGroups.length > 0 && (
        <Select
          name="known"
          label="Existing groups"
          options={[{ value: '', label: 'Add a group…' }, ...selectableGroups]}
          value=""
          onChange={(group) => setEnteredText([...splitList(text), group].join(', '))}
        />
      )}
    </>
  )
}

type LinkProps = { readonly invitation: Invitation; readonly onClose: () => void }

export function LinkDialog({ invitation, onClose }: LinkProps) {
  const { user, code, expiresMs, publicUrl } = invitation
  const link = passwordLink({ serverUrl: publicUrl ?? NODE_URL, username: user.name, code })
  return (
    <SecretDialog title={`Link for ${user.name}`} secret={link} onClose={onClose}>
      <p>
        Send the user this link to set their password. It can be used once, until{' '}
        {showDateTime(expiresMs)}.
      </p>
      <WarningList warnings={loopbackWarnings(publicUrl ?? NODE_URL)} />
    </SecretDialog>
  )
}
