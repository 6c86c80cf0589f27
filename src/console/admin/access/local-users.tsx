/** What administrators do with local users. */
import type { addUser, changeUser, Invitation, resetUser } from '../../../api-types/local-users.ts'
import type { User } from '../../../api-types/users.ts'
import { passwordLink } from '../../../base/password-link.ts'
import { splitList } from '../../../base/text.ts'
import { call } from '../../api/client.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Field, type FormValues } from '../../components/form.tsx'
import { showDateTime } from '../../format.ts'
import { NODE_URL } from '../../location.ts'
import { ConfirmButton } from '../components/confirm-button.tsx'
import { SecretDialog } from '../components/secret-dialog.tsx'

export type Change = { readonly invitation?: Invitation; readonly warning?: string | undefined }

type Props = { readonly onChange: (change: Change) => void }

export function AddUser({ onChange }: Props) {
  const add = async (values: FormValues) => {
    const body = { name: values.text('name'), groups: splitList(values.text('groups')) }
    const invitation = await call<typeof addUser>('POST', '/users', { body })
    onChange({ invitation, warning: invitation.warning })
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
      <GroupsField groups={[]} />
    </DialogButton>
  )
}

export function LocalUserActions({ user, onChange }: Props & { readonly user: User }) {
  const { name, groups } = user
  const params = { name }
  const setGroups = async (values: FormValues) => {
    const body = { groups: splitList(values.text('groups')) }
    const { warning } = await call<typeof changeUser>('PATCH', '/users/{name}', { params, body })
    onChange({ warning })
  }
  const reset = async () => {
    const invitation = await call<typeof resetUser>('POST', '/users/{name}/reset', { params })
    onChange({ invitation })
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
        onSubmit={setGroups}
      >
        <GroupsField groups={groups} />
      </DialogButton>
      <ConfirmButton verb="Reset" subject={`user ${name}`} onConfirm={reset}>
        Their password and all their tokens end, also those of their builds. You get a new link for
        them. Their groups and grants stay.
      </ConfirmButton>
    </>
  )
}

function GroupsField({ groups }: Pick<User, 'groups'>) {
  return (
    <Field
      name="groups"
      label="Member of"
      defaultValue={groups.join(', ')}
      placeholder="developers"
      hint="Groups, with commas. A group has the rights that are granted to its name."
    />
  )
}

type LinkProps = { readonly invitation: Invitation; readonly onClose: () => void }

export function LinkDialog({ invitation, onClose }: LinkProps) {
  const { user, code, expiresMs, publicUrl } = invitation
  const link = passwordLink({ serverUrl: publicUrl ?? NODE_URL, username: user.name, code })
  return (
    <SecretDialog title={`Link for ${user.name}`} secret={link} onClose={onClose}>
      <p>
        Give them this link to set their password. It is good once, until {showDateTime(expiresMs)}.
      </p>
    </SecretDialog>
  )
}
