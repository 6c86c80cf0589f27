import { randomBytes } from 'node:crypto'
import * as z from 'zod/mini'
import { type CallerToken, Role, Token } from '../../api-types/tokens.ts'

/**
 * A stored token. Only the digest of its text is kept. A token with a `passwordHash` represents an
 * imported password, and its text was never disclosed.
 */
export type TokenRecord = Token & {
  readonly sha256: string
  readonly passwordHash?: string | undefined
  /** The digest of the secret that is valid until `oldSecretExpiresMs`. */
  readonly oldSha256?: string | undefined
}

/** Token prefix, by which people and secret scanners can recognise a token. */
const PREFIX = 'aether_'

/** Generates the text of a new token. `owner` goes between the prefix and the random part. */
export function makeTokenText(owner = ''): string {
  return PREFIX + owner + randomBytes(32).toString('base64url')
}

export function isExpired({ expiresMs }: Token, nowMs: number): boolean {
  return expiresMs !== undefined && expiresMs <= nowMs
}

/**
 * Returns the token with a new secret's digest. Its lifetime starts again at `nowMs`. The replaced
 * secret stays valid for `overlapMs`, unless it expires earlier. Any secret before it ends.
 */
export function withNewSecret(
  token: TokenRecord,
  sha256: string,
  nowMs: number,
  overlapMs = 0,
): TokenRecord {
  const { createdMs = nowMs, expiresMs } = token
  const untilMs = Math.min(nowMs + overlapMs, expiresMs ?? Infinity)
  return {
    ...token,
    sha256,
    createdMs: nowMs,
    expiresMs: expiresMs && nowMs + (expiresMs - createdMs),
    oldSha256: untilMs > nowMs ? token.sha256 : undefined,
    oldSecretExpiresMs: untilMs > nowMs ? untilMs : undefined,
  }
}

/** Returns a record for each secret of a token, with that secret's digest and expiry. */
export function secretsOf(token: TokenRecord): TokenRecord[] {
  const { oldSha256: sha256, oldSecretExpiresMs = 0, expiresMs = Infinity } = token
  if (sha256 === undefined) return [token]
  return [token, { ...token, sha256, expiresMs: Math.min(oldSecretExpiresMs, expiresMs) }]
}

/** Returns what the holder of one of a token's secrets learns about its expiry. */
export function callerTokenOf(secret: TokenRecord): CallerToken | undefined {
  const { name, expiresMs, isLogin, userName, sha256, oldSha256 } = secret
  if (expiresMs === undefined || isLogin) return undefined
  return { name, expiresMs, isPassword: userName !== undefined, isReplaced: sha256 === oldSha256 }
}

/** Reports whether the token has a restriction that format 1 cannot store. */
export function isRestricted(
  token: Pick<Token, 'repositories' | 'groupIds' | 'expiresMs'>,
): boolean {
  const { repositories, groupIds, expiresMs } = token
  return repositories !== undefined || groupIds !== undefined || expiresMs !== undefined
}

/** Returns the API view of a token, without secrets. `lastUses` is keyed by token digest. */
export function showToken(
  { sha256, passwordHash: _passwordHash, oldSha256: _oldSha256, ...token }: TokenRecord,
  lastUses?: ReadonlyMap<string, number>,
): Token {
  return { ...token, lastUsedMs: lastUses?.get(sha256) }
}

/** Serializes a token for storage. Restricted tokens use format 2. */
export function formatToken({ name: _name, ...token }: TokenRecord): string {
  return JSON.stringify({ format: isRestricted(token) ? 2 : 1, ...token })
}

/** Parses a stored token. Returns undefined for an unknown format, which invalidates the token. */
export function parseToken(name: string, json: unknown): TokenRecord | undefined {
  const stored = Stored.safeParse(json).data
  if (stored === undefined) return undefined
  const { format: _format, ...token } = stored
  return { name, ...token }
}

const Fields = z.extend(z.omit(Token, { name: true }), {
  sha256: z.string().check(z.regex(/^[0-9a-f]{64}$/)),
  passwordHash: z.optional(z.string()),
  oldSha256: z.optional(z.string()),
})

const Stored = z.union([
  // Tokens that predate roles are administrator tokens.
  z.extend(Fields, { format: z.literal(1), role: z._default(Role, 'admin') }),
  // Strict, because an unknown field may be a restriction that this version would not enforce.
  z.strictObject({ ...Fields.shape, format: z.literal(2) }),
])
