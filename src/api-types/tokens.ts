import * as z from 'zod/mini'
import { DAY_MS } from '../base/duration.ts'
import { RESOURCE_NAME } from '../base/names.ts'
import { endpoint, type Infer, Word } from './endpoint.ts'

export const Role = z.enum(['read', 'deploy', 'release', 'admin'])
export type Role = Infer<typeof Role>

/**
 * A token name. `anonymous` is reserved, because it means "no token" in the log and in file
 * records.
 */
export const TokenName = z
  .string()
  .check(
    z.regex(
      new RegExp(`^(?!anonymous$)${RESOURCE_NAME.source.slice('^'.length)}`),
      'must contain only lowercase letters, digits, - and _ (at most 63), and must not be "anonymous"',
    ),
  )

export const RepositoryName = z.string().check(z.regex(RESOURCE_NAME, 'must be a repository name'))

const GroupId = z
  .string()
  .check(
    z.maxLength(255),
    z.regex(/^[\w-]+(?:\.[\w-]+)*$/, 'must be a groupId like com.acme, without * or artifactId'),
  )

/**
 * Limit on each scope list. Every repository is combined with every groupId, so larger scopes
 * should use grants.
 */
const SCOPE_ENTRIES_MAX = 20

const scopeList = (entry: z.ZodMiniString) =>
  z.optional(z.array(entry).check(z.minLength(1), z.maxLength(SCOPE_ENTRIES_MAX)))

/** A role, limited to certain repositories and groupIds. An absent list means no limit. */
export const ScopedRole = z.object({
  role: Role,
  repositories: scopeList(RepositoryName),
  groupIds: scopeList(GroupId),
  /** The blueprint that the role `release` may update. */
  blueprint: z.optional(z.string().check(z.minLength(1), z.maxLength(63))),
})
export type ScopedRole = Infer<typeof ScopedRole>

/** The query of a request that gives out a role. */
export const RoleQuery = z.object({
  /** Confirms that the role `release` is not limited by `groupIds`. */
  'all-groups': z.optional(z.stringbool()),
})

/** The public part of a token. */
export const Token = z.extend(ScopedRole, {
  name: Word,
  blueprint: z.optional(z.string()),
  /** Creation time, by the clock of the creating node. Unknown for old tokens. */
  createdMs: z.optional(z.number()),
  /** Creator of a cluster token: `user:<name>` or a token name. Not stored before 0.6.0. */
  createdBy: z.optional(z.string()),
  /** Absent for a token that never expires. */
  expiresMs: z.optional(z.number()),
  /** Time of last use, up to ten minutes behind. Absent if no use is known. */
  lastUsedMs: z.optional(z.number()),
  /** When the secret that the last rotation has replaced stops working, if it was kept. */
  oldSecretExpiresMs: z.optional(z.number()),
  /** Air-gapped site for which this token's downloads are recorded. */
  records: z.optional(z.string()),
  /** Whether a sign-in has issued the token. A personal one may manage its user's other tokens. */
  isLogin: z.optional(z.boolean()),
  /** Set if the token is an imported password, which is valid only with this user name. */
  userName: z.optional(z.string()),
})
export type Token = Infer<typeof Token>

/** A token in use that expires within two weeks. */
const ExpiringToken = z.object({
  name: Word,
  expiresMs: z.number(),
  /** The owner of a personal token. */
  user: z.optional(z.string()),
  /** Whether it is an imported password, which cannot be rotated. */
  isPassword: z.optional(z.boolean()),
})
export type ExpiringToken = Infer<typeof ExpiringToken>

/** The token of a request. `isReplaced` marks the old secret of a rotated token. */
export const CallerToken = z.extend(ExpiringToken, { isReplaced: z.optional(z.boolean()) })
export type CallerToken = Infer<typeof CallerToken>

/** Format of a personal token. The capture group is the key of the owner's user record. */
export const PERSONAL_TOKEN = /^aether_u([0-9a-f]{24})_[\w-]{43}$/

/** Reports whether `text` starts like an Aether token or a JSON Web Token. */
export function looksLikeToken(text: string): boolean {
  return /^(?:aether_|eyJ)/.test(text)
}

/** A newly created token. This is the only response that contains the secret value. */
export const NewToken = z.extend(Token, { token: Word, warning: z.optional(z.string()) })

/**
 * Limit on a token's lifetime: 100 years, which keeps the expiry within the range of valid dates.
 */
const LIFETIME_MS_MAX = 100 * 365 * DAY_MS

export const TokenRequest = z.strictObject({
  ...ScopedRole.shape,
  name: TokenName,
  lifetimeMs: z.optional(
    z.int().check(z.minimum(1), z.maximum(LIFETIME_MS_MAX, 'must be at most 100 years')),
  ),
})
export type TokenRequest = Infer<typeof TokenRequest>

/**
 * Limit on an imported password's lifetime: one year. The password is needed only until the CI jobs
 * use tokens.
 */
const PASSWORD_LIFETIME_MS_MAX = 366 * DAY_MS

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

/** An overlap lets running jobs finish. A longer one would just be a second token. */
const OVERLAP_MS_MAX = 30 * DAY_MS

export const OverlapRequest = z.strictObject({
  overlapMs: z.int().check(z.minimum(1), z.maximum(OVERLAP_MS_MAX, 'must be at most 30 days')),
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
  response: z.extend(TokenList, {
    /** Includes personal tokens. Absent if the last uses cannot be read. */
    expiring: z.optional(z.array(ExpiringToken)),
  }),
})

export const createToken = endpoint({
  method: 'POST',
  path: '/tokens',
  summary: 'Create a token; it is returned only in this response',
  right: 'administer',
  audit: { action: 'create' },
  query: RoleQuery,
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

export const rotateToken = endpoint({
  method: 'POST',
  path: '/tokens/{name}/rotate',
  summary: "Replace a token's secret and restart its lifetime; its role and grants are kept",
  right: 'administer',
  audit: { action: 'rotate', subject: 'token {name}' },
  response: NewToken,
})

export const rotateTokenWithOverlap = endpoint({
  ...rotateToken,
  path: '/tokens/{name}/rotate-with-overlap',
  summary: 'Rotate a token, and keep its old secret valid for a time, but not beyond its expiry',
  body: OverlapRequest,
})

export const createSignInLink = endpoint({
  method: 'POST',
  path: '/sign-in/links',
  summary: 'Create a single-use code that signs a browser in as an administrator',
  right: 'administer',
  audit: { action: 'create', subject: 'sign-in link' },
  status: 201,
  response: z.object({ code: Word, expiresMs: z.number() }),
})

export const signInWithLink = endpoint({
  method: 'POST',
  path: '/sign-in/link',
  summary: "Exchange a sign-in link's code for an administrator's token that expires",
  right: 'anyone',
  audit: { action: 'sign in' },
  body: z.strictObject({ code: z.string().check(z.maxLength(256)) }),
  response: NewToken,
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

export const rotateOwnToken = endpoint({
  method: 'POST',
  path: '/me/tokens/{name}/rotate',
  summary: 'Replace the secret of one of your personal tokens, and restart its lifetime',
  right: 'user',
  audit: { action: 'rotate', subject: 'personal token {name}' },
  response: NewToken,
})

export const rotateOwnTokenWithOverlap = endpoint({
  ...rotateOwnToken,
  path: '/me/tokens/{name}/rotate-with-overlap',
  summary: 'Rotate one of your personal tokens, and keep its old secret valid for a time',
  body: OverlapRequest,
})

/** Describes a role, such as `deploy com.acme, com.example in releases` or `release shop`. */
export function describeRole({ role, blueprint, groupIds, repositories }: ScopedRole): string {
  const where = repositories && `in ${repositories.join(', ')}`
  const conjunction = blueprint === undefined ? '' : 'and '
  const groups = groupIds && `${conjunction}${groupIds.join(', ')}`
  return [role, blueprint, groups, where].filter((part) => part !== undefined).join(' ')
}
