import { PASSWORD_LENGTH_MIN } from '../../base/password-link.ts'
import { Field, type FormValues } from './form.tsx'

export function NewPasswordFields() {
  const passwordProps = { type: 'password', autocomplete: 'new-password', required: true } as const
  return (
    <>
      <Field
        label="New password"
        name="password"
        minLength={PASSWORD_LENGTH_MIN}
        hint={`At least ${PASSWORD_LENGTH_MIN} characters`}
        {...passwordProps}
      />
      <Field label="Confirm password" name="repeated" {...passwordProps} />
    </>
  )
}

/** Returns the new password. Throws if the confirmation does not match. */
export function newPasswordOf(values: FormValues): string {
  const password = values.exact('password')
  if (password !== values.exact('repeated')) throw new Error('The new passwords do not match.')
  return password
}
