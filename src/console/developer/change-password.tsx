import type { changePassword } from '../../api-types/local-users.ts'
import { call } from '../api/client.ts'
import { DialogButton } from '../components/dialog.tsx'
import { Field, type FormValues } from '../components/form.tsx'
import { NewPasswordFields, newPasswordOf } from '../components/new-password.tsx'
import { toast } from '../components/toast.tsx'

/** Renders the button and dialog with which a local user changes their password. */
export function ChangePassword({ onChanged }: { readonly onChanged: () => void }) {
  const change = async (values: FormValues) => {
    const body = { oldPassword: values.exact('oldPassword'), password: newPasswordOf(values) }
    await call<typeof changePassword>('POST', '/me/password', { body })
    toast('Your password has been changed')
    onChanged()
  }
  return (
    <DialogButton text="Change password" title="Change password" submit="Change" onSubmit={change}>
      <p>Your other sessions will be signed out. Your build tokens remain valid.</p>
      <Field
        label="Old password"
        name="oldPassword"
        type="password"
        autocomplete="current-password"
        required
      />
      <NewPasswordFields />
    </DialogButton>
  )
}
