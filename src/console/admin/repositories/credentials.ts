/** The username and password in the forms of a proxy. */
import type { Repository } from '../../../api-types/repositories.ts'
import { FieldError } from '../../components/field-errors.ts'
import type { FormValues } from '../../components/form.tsx'

/** Throws if only one of the two is known. The node's own error names settings that forms lack. */
export function checkCredentials({ text, exact }: FormValues, opened?: Repository): void {
  const isSet = (...names: string[]) => names.some((name) => opened?.[name])
  const [hasUsername, hasPassword] = [text('username') !== '', exact('password') !== '']
  if (hasUsername && !hasPassword && !isSet('username', 'bearer', 'header')) {
    throw new FieldError('password', 'Enter the password of this user.')
  }
  if (hasPassword && !hasUsername && !isSet('bearer', 'header')) {
    throw new FieldError('username', 'Enter the user that this password belongs to.')
  }
}

/**
 * Returns the credential settings to change. Setting a password or removing the username clears the
 * other password sources. Setting a username clears bearer and header authentication.
 */
export function credentialChanges({ username }: Record<string, unknown>, password: string) {
  const passwordSources = { password: password || null, passwordFile: null, passwordVariable: null }
  const replacesPassword = password !== '' || username === null
  return {
    ...(replacesPassword && passwordSources),
    ...(typeof username === 'string' && { bearer: null, header: null }),
  }
}
