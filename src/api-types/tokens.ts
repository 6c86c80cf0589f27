import * as z from 'zod/mini'
import { endpoint, type Infer, Word } from './endpoint.ts'

export const Role = z.enum(['read', 'deploy', 'release', 'admin'])
export type Role = Infer<typeof Role>

/** The name is in the log and in the records of files, where `anonymous` means no token. */
export const TokenName = z
  .string()
  .check(
    z.regex(
      /^(?!anonymous$)[a-z0-9][a-z0-9_-]{0,62}$/,
      'must contain only lowercase letters, digits, - and _ (at most 63), and must not be "anonymous"',
    ),
  )

export const RepositoryName = z
  .string()
  .check(z.regex(/^[a-z0-9][a-z0-9_-]{0,62}$/, 'must be a repository name'))

const GroupId = z
  .string()
  .check(
    z.maxLength(255),
    z.regex(/^[\w-]+(?:\.[\w-]+)*$/, 'must be a groupId like com.acme, without * or artifactId'),
  )

/** Each repository is combined with each group. More than these are better given as grants. */
const SCOPE_ENTRIES_MAX = 20

const scopeList = (entry: z.ZodMiniString) =>
  z.optional(z.array(entry).check(z.minLength(1), z.maxLength(SCOPE_ENTRIES_MAX)))

/** A role, and the part of the artifacts to which it is limited. An absent list means all. */
export const ScopedRole = z.object({
  role: Role,
  repositories: scopeList(RepositoryName),
  groupIds: scopeList(GroupId),
  /** The blueprint that the role `release` may update. */
  blueprint: z.optional(z.string().check(z.minLength(1), z.maxLength(63))),
})
export type ScopedRole = Infer<typeof ScopedRole>

/** The public part of a token. */
export const Token = z.extend(ScopedRole, {
  name: Word,
  blueprint: z.optional(z.string()),
  /** By the clock of the node that made it; unknown for old tokens. */
  createdMs: z.optional(z.number()),
  /** Who created a cluster token: `user:<name>` or a token's name. Unknown before 0.6.0. */
  createdBy: z.optional(z.string()),
  /** Absent for a token that never expires. */
  expiresMs: z.optional(z.number()),
  /** Up to ten minutes earlier than the true last use; absent when none is known. */
  lastUsedMs: z.optional(z.number()),
  /** The closed site for which the files that it asks for are noted. */
  records: z.optional(z.string()),
  /** The token was issued by a sign-in, and may manage the other tokens of its user. */
  isLogin: z.optional(z.boolean()),
  /** The token is a kept password, which is valid only with this user name. */
  userName: z.optional(z.string()),
})
export type Token = Infer<typeof Token>

/** The text of a personal token. The group is the key of its owner's record. */
export const PERSONAL_TOKEN = /^aether_u([0-9a-f]{24})_[\w-]{43}$/

/** Whether a text begins as the tokens of Aether and JSON Web Tokens do. */
export function looksLikeToken(text: string): boolean {
  return /^(?:aether_|eyJ)/.test(text)
}

/** Only the answer to its creation has the text of a token. */
export const NewToken = z.extend(Token, { token: Word, warning: z.optional(z.string()) })

/** A hundred years: any longer would leave the range of dates. */
const LIFETIME_MS_MAX = 36_500 * 86_400_000

export const TokenRequest = z.strictObject({
  ...ScopedRole.shape,
  name: TokenName,
  lifetimeMs: z.optional(z.int().check(z.minimum(1), z.maximum(LIFETIME_MS_MAX))),
})
export type TokenRequest = Infer<typeof TokenRequest>

/** A kept password bridges the time until the jobs have tokens. */
const PASSWORD_LIFETIME_MS_MAX = 366 * 86_400_000

export const PasswordRequest = z.strictObject({
  ...ScopedRole.shape,
  name: TokenName,
  role: z.enum(
    ['read', 'deploy'],
    'must be "read" or "deploy" when an existing password is used as a token',
  ),
  lifetimeMs: z
    .int()
    .check(z.minimum(1), z.maximum(PASSWORD_LIFETIME_MS_MAX, 'must be at most one year')),
  userName: z
    .string()
    .check(
      z.regex(
        /^[^:\p{C}]{1,200}$/u,
        'must have 1 to 200 characters, without colons or control characters',
      ),
    ),
  password: z.string().check(
    z.minLength(1, 'must not be empty'),
    z.maxLength(1_024),
    z.refine((text) => !looksLikeToken(text), 'must be a password, not an Aether token'),
  ),
})

const TokenList = z.object({ tokens: z.array(Token) })

const CREATION_USAGE =
  'The request body must specify the token name and role: {"name":"ci","role":"deploy"}. ' +
  `Roles are ${Role.options.join(', ')}. ` +
  'A name may contain up to 63 lowercase letters, digits, - and _. It must not be "anonymous". ' +
  'Optional: "repositories":["releases"], "groupIds":["com.acme"] and "lifetimeMs".'

export const listTokens = endpoint({
  method: 'GET',
  path: '/tokens',
  summary: 'List cluster tokens',
  right: 'administer',
  response: TokenList,
})

export const createToken = endpoint({
  method: 'POST',
  path: '/tokens',
  summary: 'Create a token; it is returned only in this response',
  right: 'administer',
  audit: { action: 'create' },
  body: TokenRequest,
  usage: CREATION_USAGE,
  status: 201,
  response: NewToken,
})

export const keepPassword = endpoint({
  method: 'POST',
  path: '/kept-passwords',
  summary: 'Import a user name and password from another server as an expiring token',
  right: 'administer',
  audit: { action: 'create' },
  body: PasswordRequest,
  usage:
    'The request body must specify "name", "role" (read or deploy), ' +
    '"lifetimeMs", "userName" and "password".',
  status: 201,
  response: Token,
})

export const revokeToken = endpoint({
  method: 'DELETE',
  path: '/tokens/{name}',
  summary: 'Revoke a token, and remove its grants',
  right: 'administer',
  audit: { action: 'revoke' },
  response: Token,
})

export const listOwnTokens = endpoint({
  method: 'GET',
  path: '/me/tokens',
  summary: 'List your personal tokens',
  right: 'user',
  response: z.extend(TokenList, { isLocalUser: z.optional(z.boolean()) }),
})

export const createOwnToken = endpoint({
  method: 'POST',
  path: '/me/tokens',
  summary: 'Create a personal token, limited to your own permissions',
  right: 'user',
  audit: { action: 'create' },
  body: TokenRequest,
  usage: CREATION_USAGE,
  status: 201,
  response: NewToken,
})

export const revokeOwnToken = endpoint({
  method: 'DELETE',
  path: '/me/tokens/{name}',
  summary: 'Revoke one of your personal tokens',
  right: 'user',
  audit: { action: 'revoke', subject: 'personal token {name}' },
  response: Token,
})

/** Such as `deploy com.acme, com.example in releases`, or `release shop`. */
export function describeRole({ role, blueprint, groupIds, repositories }: ScopedRole): string {
  const where = repositories && `in ${repositories.join(', ')}`
  const groups = groupIds && `${blueprint === undefined ? '' : 'and '}${groupIds.join(', ')}`
  return [role, blueprint, groups, where].filter((part) => part !== undefined).join(' ')
}
