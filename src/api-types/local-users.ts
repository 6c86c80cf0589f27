/**
 * Routes for local users, whose passwords and groups are stored in Aether rather than an identity
 * provider.
 */

import * as z from 'zod/mini'
import { PASSWORD_LENGTH_MIN } from '../base/password-link.ts'
import { endpoint, type Infer } from './endpoint.ts'
import { WarningParts } from './grants.ts'
import { looksLikeToken } from './tokens.ts'
import { SignedIn, TypedName, TypedPassword, User } from './users.ts'

export const LocalUserName = z
  .string()
  .check(
    z.regex(
      /^[\p{L}\p{N}][\p{L}\p{N}._@+-]{0,127}$/u,
      'must start with a letter or digit, and contain only letters, digits and . _ @ + - (at most 128 characters)',
    ),
  )

/** Limit on groups per user. Groups are stored in the user's record, which their requests read. */
const GROUPS_MAX = 200

const Groups = z
  .array(z.string().check(z.regex(/^\P{C}{1,256}$/u, 'must be a group name')))
  .check(z.maxLength(GROUPS_MAX, `must list at most ${GROUPS_MAX} groups`))

const NewPassword = TypedPassword.check(
  z.minLength(PASSWORD_LENGTH_MIN, `must have at least ${PASSWORD_LENGTH_MIN} characters`),
  z.refine(
    (text) => !looksLikeToken(text),
    'must not start with aether_ or eyJ, which are token prefixes',
  ),
)

/**
 * An invitation to set a password. `passwordLink` builds the link from `code`, which appears only
 * in this response.
 */
export const Invitation = z.object({
  user: User,
  code: z.string(),
  expiresMs: z.number(),
  /** The `public_url` setting, which is the base of the link. */
  publicUrl: z.optional(z.string()),
  warning: z.optional(z.string()),
  warningParts: WarningParts,
})
export type Invitation = Infer<typeof Invitation>

export const addUser = endpoint({
  method: 'POST',
  path: '/users',
  summary: 'Add a local user, with a one-time code for setting the password',
  right: 'administer',
  audit: { action: 'add' },
  body: z.strictObject({ name: LocalUserName, groups: Groups }),
  status: 201,
  response: Invitation,
})

export const changeUser = endpoint({
  method: 'PATCH',
  path: '/users/{name}',
  summary: 'Replace the groups of a local user',
  right: 'administer',
  audit: { action: 'change' },
  body: z.strictObject({ groups: Groups }),
  response: z.object({ user: User, warning: z.optional(z.string()) }),
})

export const resetUser = endpoint({
  method: 'POST',
  path: '/users/{name}/reset',
  summary:
    "Revoke a local user's password and tokens, and create a one-time code for setting a new password",
  right: 'administer',
  audit: { action: 'reset' },
  response: Invitation,
})

export const setPassword = endpoint({
  method: 'POST',
  path: '/sign-in/new-password',
  summary: "Set a local user's password with the code from their link, and sign in",
  right: 'anyone',
  audit: { action: 'sign in' },
  body: z.strictObject({
    username: TypedName,
    code: z.string().check(z.maxLength(256)),
    password: NewPassword,
  }),
  response: SignedIn,
})

export const changePassword = endpoint({
  method: 'POST',
  path: '/me/password',
  summary: 'Change your password as a local user, and sign out your other sessions',
  right: 'user',
  audit: { action: 'change' },
  body: z.strictObject({ oldPassword: TypedPassword, password: NewPassword }),
  response: z.object({ user: z.string() }),
})
