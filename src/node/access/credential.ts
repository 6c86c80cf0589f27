import { isUtf8 } from 'node:buffer'
import { hash } from 'node:crypto'
import type { Result } from '../../base/result.ts'
import { withoutStageMarker } from '../../base/stage-marker.ts'
import type { Principal, Problem } from '../../slice/index.ts'

/** A verified token. It must be verified again after the wall-clock time `validUntilMs`. */
export type Credential = { readonly principal: Principal; readonly validUntilMs: number }

/** Verifier for tokens that are not in the node's token list: personal and CI job tokens. */
export type TokenVerifier = {
  /** Reports whether the text has the format of this kind of token. */
  recognises(token: string): boolean
  /**
   * Verifies a token. Returns a 401 problem if it is rejected, and a 503 problem if it cannot be
   * checked now. Undefined means that the token is unknown, and leaves the error to the caller.
   */
  verify(token: string): Promise<Result<Credential | undefined, Problem>>
}

/**
 * Extracts the token from `Bearer <token>` (RFC 6750), or from `Basic` (RFC 7617), where the token
 * is the password and the user name is ignored. Strips the suffix that marks a staged release.
 */
export function extractToken(header: string): string | undefined {
  const bearer = /^Bearer +(\S+)$/i.exec(header)
  if (bearer) return withoutStageMarker(bearer[1] as string)
  return parseBasicLogin(header)?.password
}

export type Login = { readonly userName: string; readonly password: string }

/** Decodes `Basic` credentials. Maven encodes them in Latin-1, most other clients in UTF-8. */
export function parseBasicLogin(header: string): Login | undefined {
  const basic = /^Basic +([A-Za-z0-9+/=_-]+)$/i.exec(header)
  if (!basic) return undefined
  const bytes = Buffer.from(basic[1] as string, 'base64')
  const credentials = bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1')
  const colon = credentials.indexOf(':')
  if (colon < 0) return undefined
  const password = withoutStageMarker(credentials.slice(colon + 1))
  return { userName: credentials.slice(0, colon), password }
}

/**
 * Returns the stored form of a token: its SHA-256 in hex. A fast hash is safe because a token has
 * 256 random bits.
 */
export function digestOf(token: string): string {
  return hash('sha256', token)
}

/**
 * Returns the 401 for an expired token. `remedy` is a full sentence. Older Maven versions show only
 * the title.
 */
export function expiredToken(expiresMs: number, remedy: string): Problem {
  const detail = `The token expired at ${new Date(expiresMs).toISOString()}. ${remedy}`
  return { status: 401, title: 'Token expired', kind: 'token-expired', detail }
}
