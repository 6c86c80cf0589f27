import { isUtf8 } from 'node:buffer'
import { hash } from 'node:crypto'
import type { Result } from '../../base/result.ts'
import { withoutStageMarker } from '../../base/stage-marker.ts'
import type { Principal, Problem } from '../../slice/index.ts'

/** A verified token. After `validUntilMs`, by the wall clock, it has to be verified again. */
export type Credential = { readonly principal: Principal; readonly validUntilMs: number }

/** Verifies tokens that are in no list of the node: personal ones, and those of CI jobs. */
export type TokenVerifier = {
  /** Whether the text has the form of this kind of token. */
  recognises(token: string): boolean
  /** Undefined for an unknown token. A problem with the status 503 means "cannot tell now". */
  verify(token: string): Promise<Result<Credential | undefined, Problem>>
}

/** `Bearer <token>` (RFC 6750), or `Basic` (RFC 7617) with any user and the token as password. */
export function tokenOf(header: string): string | undefined {
  const bearer = /^Bearer +(\S+)$/i.exec(header)
  if (bearer) return withoutStageMarker(bearer[1] as string)
  return loginOf(header)?.password
}

export type Login = { readonly userName: string; readonly password: string }

/** The two parts of `Basic`. Maven encodes them in Latin-1, and most other clients in UTF-8. */
export function loginOf(header: string): Login | undefined {
  const basic = /^Basic +([A-Za-z0-9+/=_-]+)$/i.exec(header)
  if (!basic) return undefined
  const bytes = Buffer.from(basic[1] as string, 'base64')
  const credentials = bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1')
  const colon = credentials.indexOf(':')
  if (colon < 0) return undefined
  const password = withoutStageMarker(credentials.slice(colon + 1))
  return { userName: credentials.slice(0, colon), password }
}

/** How a token is stored: its SHA-256 in hex. It has 256 random bits, so a fast hash is safe. */
export function digestOf(token: string): string {
  return hash('sha256', token)
}

/** `remedy` is a sentence. Older Maven shows only the title. */
export function expiredToken(expiresMs: number, remedy: string): Problem {
  const detail = `The token expired at ${new Date(expiresMs).toISOString()}. ${remedy}`
  return { status: 401, title: 'Token expired', kind: 'token-expired', detail }
}
