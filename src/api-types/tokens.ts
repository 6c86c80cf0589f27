import * as z from 'zod/mini'
import { endpoint, type Infer, Word } from './endpoint.ts'

export const Role = z.enum(['read', 'deploy', 'release', 'admin'])
export type Role = Infer<typeof Role>

/** The name is in the log and in the records of files, where `anonymous` means no token. */
export const TokenName = z.string().check(z.regex(/^(?!anonymous$)[a-z0-9][a-z0-9_-]{0,62}$/))

/** The public part of a token. */
export const Token = z.object({
  name: Word,
  role: Role,
  /** By the clock of the node that made it; unknown for old tokens. */
  createdMs: z.optional(z.number()),
  /** The blueprint that a token with the role `release` may update. */
  blueprint: z.optional(z.string()),
  /** The closed site for which the files that it asks for are noted. */
  records: z.optional(z.string()),
})
export type Token = Infer<typeof Token>

export const listTokens = endpoint({
  method: 'GET',
  path: '/tokens',
  summary: 'List the names and roles of all tokens',
  right: 'administer',
  response: z.object({ tokens: z.array(Token) }),
})

export const createToken = endpoint({
  method: 'POST',
  path: '/tokens',
  summary: 'Create a token, which only this answer contains',
  right: 'administer',
  audit: { action: 'create', subject: 'token {name}' },
  body: z.strictObject({
    name: TokenName,
    role: Role,
    blueprint: z.optional(z.string().check(z.minLength(1), z.maxLength(63))),
  }),
  usage:
    'The body names the token and its role: {"name":"ci","role":"deploy"}. ' +
    `Roles are ${Role.options.join(', ')}; ` +
    'a name has lowercase letters, digits, - and _, at most 63, and is not "anonymous".',
  status: 201,
  response: z.extend(Token, { token: Word }),
})

export const revokeToken = endpoint({
  method: 'DELETE',
  path: '/tokens/{name}',
  summary: 'Revoke a token',
  right: 'administer',
  audit: { action: 'revoke', subject: 'token {name}' },
  response: Token,
})
