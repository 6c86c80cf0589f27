import { randomBytes } from 'node:crypto'
import * as z from 'zod/mini'
import { Role, Token } from '../../api-types/tokens.ts'

/**
 * A token with the digest of its text, which is stored nowhere. Nobody was given the text of a
 * token that has a `passwordHash`.
 */
export type TokenRecord = Token & {
  readonly sha256: string
  readonly passwordHash?: string | undefined
}

/** Lets people and scanners for leaked secrets recognise a token. */
const PREFIX = 'aether_'

/** The text of a new token. `owner` goes between the prefix and the random part. */
export function makeTokenText(owner = ''): string {
  return PREFIX + owner + randomBytes(32).toString('base64url')
}

export function isExpired({ expiresMs }: Token, nowMs: number): boolean {
  return expiresMs !== undefined && expiresMs <= nowMs
}

/** Whether the token has a limit that nodes of 0.2.0 would ignore. */
export function isRestricted(
  token: Pick<Token, 'repositories' | 'groupIds' | 'expiresMs'>,
): boolean {
  return (token.repositories ?? token.groupIds ?? token.expiresMs) !== undefined
}

/** The token as the API shows it. `lastUses` are by digest. */
export function showToken(
  { sha256, passwordHash: _passwordHash, ...token }: TokenRecord,
  lastUses?: ReadonlyMap<string, number>,
): Token {
  return { ...token, lastUsedMs: lastUses?.get(sha256) }
}

/** The stored form. Restricted tokens have format 2, which nodes of 0.2.0 refuse. */
export function formatToken({ name: _name, ...token }: TokenRecord): string {
  return JSON.stringify({ format: isRestricted(token) ? 2 : 1, ...token })
}

/** Undefined for a form that this version does not understand; such a token is invalid. */
export function parseToken(name: string, json: unknown): TokenRecord | undefined {
  const stored = Stored.safeParse(json).data
  if (stored === undefined) return undefined
  const { format: _format, ...token } = stored
  return { name, ...token }
}

const Fields = z.extend(z.omit(Token, { name: true }), {
  sha256: z.string().check(z.regex(/^[0-9a-f]{64}$/)),
  passwordHash: z.optional(z.string()),
})

const Stored = z.union([
  // Tokens from before there were roles are administrators'.
  z.extend(Fields, { format: z.literal(1), role: z._default(Role, 'admin') }),
  // An unknown field may be a further limit.
  z.strictObject({ ...Fields.shape, format: z.literal(2) }),
])
